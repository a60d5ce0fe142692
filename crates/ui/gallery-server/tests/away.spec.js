// A paired phone goes from its page at home to the address of a real Caddy, and uses the gallery there.
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { checkAccessible, expect, makePhotos, newFolder, shot, test } from "./harness/index.js";
import { inWorld } from "./harness/world.js";

/**
 * @param {string} address
 * @param {string} upstream
 */
function startCaddy(address, upstream) {
  const folder = newFolder();
  const options = "{\nadmin off\nlocal_certs\nskip_install_trust\nauto_https disable_redirects\ndefault_bind 127.0.0.81\n}";
  writeFileSync(join(folder, "Caddyfile"), `${options}\n${address} {\nreverse_proxy ${new URL(upstream).host}\n}\n`);
  return spawn("caddy", ["run"], { cwd: folder, env: { PATH: process.env.PATH, HOME: folder }, stdio: "ignore" });
}

test("a paired phone sees and comments through Caddy, and invites nobody @phone", async ({ page, open, newHome, isMobile, consoleErrors }) => {
  const mia = await newHome();
  await mia.start("--register", "--user", mia.name, "--password-file", inWorld("password"));
  const { album_id: album } = await mia.run("create-album", "trip");
  await mia.run("add-image", ...(await makePhotos(2)));
  const { upstream } = await mia.run("guest-proxy", "https://127.0.0.81");
  const address = `https://127.0.0.81:${new URL(upstream).port}`;
  await mia.run("guest-proxy", address, "--browsers");
  const caddy = startCaddy(address, upstream);
  try {
    await expect.poll(async () => (await page.request.get(`${address}/away/`).catch(() => null))?.status()).toBe(403);
    await open(mia, "#/browsers");
    await expect(page.getByRole("heading", { name: "Away from home" })).toBeVisible();
    await checkAccessible(page);
    await shot(page, "away-offer");
    await page.getByRole("button", { name: "Use away from home" }).click();
    await page.waitForURL(`${address}/away/#/album/${album}`);
    await expect.poll(() => page.locator("main img").first().evaluate((image) => image.naturalWidth)).toBeGreaterThan(0);
    await shot(page, "away-photos");

    await page.goto(`${address}/away/#/album/${album}/activity`);
    if (isMobile) await page.getByRole("button", { name: "Chat", exact: true }).click();
    await page.getByRole("textbox").fill("Greetings from the train");
    await page.keyboard.press("Enter");
    await expect.poll(async () => JSON.stringify(await mia.run("chat"))).toContain("Greetings from the train");

    consoleErrors.allow(/403/);
    await page.goto(`${address}/away/#/browsers`);
    await expect(page.getByText("Away from home, a phone can only see, add and comment.")).toBeVisible();
    await page.goto("about:blank");
  } finally {
    caddy.kill();
  }
});
