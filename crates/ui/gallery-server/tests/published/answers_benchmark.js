// Sends films from Chromium to MinIO, and measures rate and memory. scripts/publish/bench_answers.py runs this. Linux only.
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { appendFileSync, existsSync, readFileSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { chromium } from "@playwright/test";

import { Album } from "../harness/albums.js";
import { Member } from "../harness/members.js";
import { makeFilm, newFolder } from "../harness/pictures.js";
import setUp from "../harness/setup.js";
import { inWorld, until } from "../harness/world.js";
import { BYTES_PER_MS, slowLineTo } from "./slow_line.js";
import { minioForAnswers } from "./spaces.js";

const PATIENCE_MS = 900_000;
const CONTENT_BYTES = 1_044_464;

/** @type {(pid: number | string, field: string) => number} */
const megabytesOf = (pid, field) => (Number(readFileSync(`/proc/${pid}/status`, "utf8").split(`${field}:`)[1].trim().split(" ")[0]) * 1024) / 1e6;

/** Players pass over boxes of the type `free`. @param {number} megabytes */
async function filmOf(megabytes) {
  const path = await makeFilm({ name: `${megabytes}.mp4`, seconds: 1 });
  const box = randomBytes(1e6);
  box.writeUInt32BE(box.length);
  box.write("free", 4);
  for (let count = 0; count < megabytes; count++) appendFileSync(path, box);
  return path;
}

/** Chooses the film, and returns the ids of the tabs' processes. @type {(browser: import("@playwright/test").Browser, url: string, film: string) => Promise<number[]>} */
async function startSending(browser, url, film) {
  const [context] = browser.contexts();
  const page = await context.newPage();
  await page.goto(url);
  await Promise.all([page.waitForEvent("filechooser"), page.getByRole("button", { name: "Add", exact: true }).click()]);

  const session = await context.newCDPSession(page);
  const { result } = await session.send("Runtime.evaluate", { expression: "document.querySelector('.upload-input')" });
  await session.send("DOM.setFileInputFiles", { objectId: result.objectId, files: [film] });
  await page.getByRole("textbox", { name: "Your name" }).fill("Anna");

  const { processInfo } = await (await browser.newBrowserCDPSession()).send("SystemInfo.getProcessInfo");
  await page.getByRole("button", { name: "Done" }).click({ noWaitAfter: true });
  return processInfo.filter(({ type }) => type === "renderer").map(({ id }) => id);
}

/** Gives the time, and the most memory that the tab's process had for itself: without the program's code, which all tabs share. */
async function send(url, film) {
  const profile = newFolder();
  const flags = ["--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--remote-debugging-port=0", `--user-data-dir=${profile}`];
  const child = spawn(process.env.CHROMIUM, [...flags, "about:blank"], { stdio: "ignore", detached: true });

  try {
    const portFile = join(profile, "DevToolsActivePort");
    const port = await until("Chromium listens", () => existsSync(portFile) && readFileSync(portFile, "utf8").split("\n")[0]);
    const browser = await chromium.connectOverCDP(`http://127.0.0.1:${port}`);
    const tabs = await startSending(browser, url, film);
    const begun = performance.now();

    // This only disconnects. While developer tools are attached, the tab keeps the body of every request for them.
    await browser.close();

    const slots = join(space.data, new URL(url).pathname, "../in");
    const pieces = Math.ceil(statSync(film).size / CONTENT_BYTES);
    let megabytes = 0;
    while (!existsSync(slots) || readdirSync(slots).length < pieces) {
      if (performance.now() - begun > PATIENCE_MS) throw new Error("the film was not stored");
      for (const id of tabs.filter((id) => existsSync(`/proc/${id}`))) {
        megabytes = Math.max(megabytes, megabytesOf(id, "RssAnon") + megabytesOf(id, "RssShmem"));
      }
      await sleep(20);
    }
    return { milliseconds: performance.now() - begun, megabytes };
  } finally {
    process.kill(-child.pid, "SIGKILL");
  }
}

const endWorld = setUp();
const space = await minioForAnswers();
try {
  const alice = await Member.named("alice");
  const album = await Album.make(alice, { photos: 1 });
  const { port } = new URL(space.endpoint);
  const slowPort = await slowLineTo(Number(port));
  const slow = await album.run(alice, "publish", ...space.words.map((word) => word.replace(`:${port}`, `:${slowPort}`)), "--add");
  const quick = await album.run(alice, "publish", ...space.words, "--add");
  await alice.stop();

  const film = await filmOf(1000);
  const onLine = await send(slow.url, film);
  const rate = statSync(film).size / onLine.milliseconds / BYTES_PER_MS;
  console.log(`| a film of 1 GB at 20 Mbit/s and 60 ms | ${rate.toFixed(2)} × the line | ≥ 0.8 |`);
  console.log(`| the tab meanwhile | ${Math.round(onLine.megabytes)} MB | ≤ 150 MB |`);
  const { megabytes, milliseconds } = await send(quick.url, film);
  console.log(`| the same on loopback: the tab | ${Math.round(megabytes)} MB, ${Math.round(milliseconds / 1000)} s | ≤ 150 MB |`);

  // The node would take the film in over the slow line too.
  rmSync(join(space.data, new URL(slow.url).pathname, "../in"), { recursive: true });

  await alice.start();
  const pid = readFileSync(inWorld("pids", "alice"), "utf8");
  const before = megabytesOf(pid, "VmRSS");
  const begun = performance.now();
  while (!(await album.hashes())["1000.mp4"]) {
    if (performance.now() - begun > PATIENCE_MS) throw new Error("the film did not arrive");
    await sleep(1000);
  }
  const seconds = Math.round((performance.now() - begun) / 1000);
  console.log(`| the node, beyond ${Math.round(before)} MB | ${Math.round(megabytesOf(pid, "VmHWM") - before)} MB, ${seconds} s | ≤ 150 MB |`);
} finally {
  await space.stop();
  await endWorld();
}
