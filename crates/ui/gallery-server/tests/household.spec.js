// Adding a person to the household in the page, and what their phone then offers.
import { existsSync, mkdirSync } from "node:fs";
import { MARKUP, checkAccessible, expect, shot, test } from "./harness/index.js";
import { inWorld } from "./harness/world.js";

test("a person is added, and their phone is offered a backup and the recovery words", async ({ page, open, newPage, newHome, consoleErrors }) => {
  const owner = await newHome();
  const name = `Mia ${owner.name}`;
  await owner.start("--register", "--user", owner.name, "--password-file", inWorld("password"));
  await owner.run("create-album", "Family");
  await open(owner, "#/account");

  const household = page.getByRole("region", { name: "Household" });
  await household.getByRole("button", { name: "Add a person" }).click();
  const form = page.getByRole("dialog", { name: "Add a person" });
  consoleErrors.allow(/status of 4\d\d/);
  await form.getByLabel("Name").fill(MARKUP.slice(0, 30));
  await form.getByRole("button", { name: "Show the code" }).click();
  await expect(form.getByRole("alert")).toContainText("cannot be the name");

  await form.getByLabel("Name").fill(name);
  await form.getByLabel("Family").check();
  await shot(page, "household-add");
  await form.getByRole("button", { name: "Show the code" }).click();
  const code = page.getByRole("img", { name: "QR code of the link" });
  await expect(code).toBeVisible({ timeout: 60_000 });
  const link = new URL(await code.evaluate((image) => image.src)).searchParams.get("text");
  await shot(page, "household-code");
  await page.getByRole("button", { name: "Done" }).click();
  await expect(household.getByRole("listitem")).toContainText("No upload yet");
  await household.scrollIntoViewIfNeeded();
  await checkAccessible(page);
  await shot(page, "household");

  const phone = await newPage();
  await phone.goto(link);
  await expect(phone.getByRole("heading", { name: `Welcome, ${name}` })).toBeVisible();
  await expect(phone.getByText("Bookmark this page")).toBeVisible();
  await checkAccessible(phone);
  await shot(phone, "person-first-page");

  // The second visit ends the connection of the first, which no app has used.
  for (let visit = 0; visit < 2; visit++) {
    await phone.getByRole("button", { name: "Back up this phone" }).click();
    await expect(phone.getByRole("link", { name: "Open the Nextcloud app" })).toHaveAttribute("href", /^nc:\/\/login\/user:phone-\w+&password:[a-z-]+&server:http/);
    await expect(phone.getByRole("button", { name: "Copy the password" })).toBeVisible();
    await shot(phone, "person-backup");
    await phone.getByRole("button", { name: "Done" }).click();
  }

  await phone.getByRole("button", { name: "Your recovery words" }).click();
  const list = phone.getByRole("list", { name: "Recovery words" }).getByRole("listitem");
  await expect(list).toHaveCount(24);
  const words = await list.allTextContents();
  await phone.getByRole("button", { name: "I have kept them" }).click();
  for (const input of await phone.getByRole("textbox").all()) await input.fill(words[Number(await input.getAttribute("name"))]);
  await phone.getByRole("button", { name: "Go on" }).click();
  await expect(phone.getByRole("button", { name: "Go to my photos" })).toBeVisible();
  await expect(phone.getByRole("button", { name: "Your recovery words" })).toHaveCount(0);

  await phone.getByRole("button", { name: "Go to my photos" }).click();
  await expect(phone).toHaveURL(/#\/(all|album)/);
  await phone.goto(`${phone.url().split("#")[0]}#/browsers`);
  await expect(phone.getByRole("list", { name: "Connections" }).getByRole("listitem")).toHaveCount(1);
  await phone.goto(`${phone.url().split("#")[0]}#/account`);
  await expect(phone.getByRole("region", { name: "This phone" })).toBeVisible();
  await expect(phone.getByRole("region", { name: "Household" })).toHaveCount(0);
  await expect(phone.getByRole("region", { name: "Notifications" })).toHaveCount(0);

  // The used code and the bare address lead this phone back to its page. Another browser can read why it gets no further.
  for (const address of [link, new URL(link).origin]) {
    await phone.goto(address, { waitUntil: "commit" });
    await expect(phone).toHaveURL(/#\/(all|album)/);
  }
  const stranger = await newPage();
  await stranger.goto(link);
  await expect(stranger.getByText("Ask for a new code")).toBeVisible();
  expect(await stranger.evaluate(() => innerWidth)).toBe(stranger.viewportSize().width);
  await shot(stranger, "person-code-used");
});

test("a TV with one bookmark takes digits from each person of the household @desktop", async ({ newPage, newHome, consoleErrors }) => {
  consoleErrors.allow(/net::ERR_|status of 403/);
  const owner = await newHome();
  const name = `Anna ${owner.name}`;
  await owner.start("--register", "--user", owner.name, "--password-file", inWorld("password"));
  await owner.run("create-album", "Family");
  const added = await owner.run("household", "add", name);
  await owner.run("add-user", name);
  await owner.run("set-role", name, "viewer");
  const person = Object.assign(Object.create(owner), { flags: ["--home", added.home, "--no-input"] });
  const asPerson = (...words) => person.run(...words);
  await asPerson("create-album", "Horses");

  const tv = await newPage();
  const digits = () => tv.locator(".digits").innerText();
  const { url: bookmark } = await owner.run("--no-lan", "tv");
  await tv.goto(bookmark);
  await asPerson("tv", await digits());
  await expect(tv.getByText("Horses")).toBeVisible();

  await tv.goto(bookmark, { waitUntil: "commit" });
  await expect(tv.getByText("Horses")).toBeVisible();

  await owner.run("--no-lan", "tv");
  await owner.run("tv", await digits());
  await expect(tv.getByText("Family")).toBeVisible();
  expect((await asPerson("guest-links")).tvs ?? []).toEqual([]);
});

test("a person who moves out is removed, and takes a copy and their recovery words along", async ({ page, open, newHome }) => {
  const owner = await newHome();
  const name = `Ben-${owner.name}`;
  await owner.start("--register", "--user", owner.name, "--password-file", inWorld("password"));
  await owner.run("household", "add", name);
  const stick = inWorld(`stick-${owner.name}`);
  mkdirSync(stick);
  await open(owner, "#/account");

  const household = page.getByRole("region", { name: "Household" });
  const question = page.getByRole("dialog", { name: `Remove ${name}?` });
  await household.getByRole("button", { name: `Remove ${name}` }).click();
  await question.getByRole("button", { name: "Cancel" }).click();
  await household.getByRole("button", { name: `Remove ${name}` }).click();
  await shot(page, "household-remove");
  await question.getByRole("button", { name: "Copy to a drive first" }).click();
  await question.getByRole("textbox").fill(stick);
  await question.getByRole("button", { name: "Remove", exact: true }).click();

  const done = page.getByRole("dialog", { name: `${name} was removed from this computer` });
  await expect(done).toContainText(stick, { timeout: 60_000 });
  await expect(done.getByText(/^([a-z]+ ){23}[a-z]+$/)).toBeVisible();
  expect(existsSync(`${stick}/backup-calotype-${name}`)).toBe(true);
  await checkAccessible(page);
  await shot(page, "household-removed");
  await done.getByRole("button", { name: "Done" }).click();
  await expect(household.getByRole("listitem")).toHaveCount(0);
});
