// Looking after the account without a terminal. Who may do so is in peer/tests/doors/gallery/access.rs.
import { existsSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { PASSWORD, checkAccessible, expect, makePhotos, newFolder, shot, test as base } from "./harness/index.js";
import { inWorld } from "./harness/world.js";

/** @typedef {import("@playwright/test").Page} Page */

/** Stands for systemd: starts what a unit says, and stops it. */
const SYSTEMCTL = `#!/bin/sh
[ "$1" = --user ] && shift
cd "$CALOTYPE_TEST_SYSTEM"
case $1 in
enable) ln -sf "$3" . && wants="$(dirname "$3")/$(sed -n 's/^WantedBy=//p' "$3").wants" && mkdir -p "$wants" && ln -sf "$3" "$wants" ;;
restart) eval "set -- $(sed -n 's/^ExecStart=//p' "$2")"; "$@" >/dev/null 2>&1 & echo $! >keeper ;;
stop) kill "$(cat keeper)" ;;
esac
`;

const test = base.extend({
  /** A member with an album of one photo, whose central server is on their own computer. */
  owner: async ({ newComputer }, use) => {
    const owner = await newComputer();
    owner.words = (await owner.run("register", owner.name, "--password-file", inWorld("password"))).recovery_words;
    await owner.run("create-album", "Ours");
    await owner.run("add-image", ...(await makePhotos([{ name: "first.jpg" }])));
    await use(owner);
  },
  /** A new home with a built-in central server of its own. */
  newComputer: ({ newHome }, use) =>
    use(async () => {
      const home = await newHome();
      home.flags = ["--home", home.home, "--device-name", `${home.name}-pc`, "--no-input"];
      home.variables = { CALOTYPE_CENTRAL_DIR: `${home.home}.central` };
      return home;
    }),
});

/** @type {(within: Page | import("@playwright/test").Locator, name: string) => Promise<void>} */
const press = (within, name) => within.getByRole("button", { name }).click();

/** Fills in a form by its labels, and sends it. @type {(page: Page, values: Record<string, string>) => Promise<void>} */
async function send(page, values) {
  for (const [name, value] of Object.entries(values)) await page.getByRole("textbox", { name, exact: true }).fill(value);
  await page.keyboard.press("Enter");
}

const twice = (/** @type {string} */ password) => ({ "New password": password, "Password again": password });

/** @param {Page} page */
async function seesTheAlbum(page) {
  await page.getByRole("link", { name: /^Ours / }).click();
  await expect(page.getByRole("link", { name: /^first\.jpg/ })).toBeVisible();
}

test("the password is changed, by the old one or the words, and notices are switched", async ({ page, open, owner, consoleErrors }) => {
  consoleErrors.allow(/status of 403/);
  const logsIn = async (/** @type {string} */ password) => {
    const file = join(newFolder(), "password");
    writeFileSync(file, password);
    return (await owner.attempt("login", owner.name, "--password-file", file)).code === 0;
  };
  await open(owner, "#/account");
  await press(page.getByRole("region", { name: "Your recovery words" }), "Close");
  await checkAccessible(page);
  await shot(page, "account");
  await press(page, "Change the password");
  await send(page, { Password: "not it", ...twice("cafe\u0301") });
  await expect(page.getByRole("alert")).toContainText(/wrong password/i);
  await send(page, { Password: PASSWORD });
  await expect(page.getByRole("dialog")).toBeHidden();
  expect([await logsIn("café"), await logsIn(PASSWORD)]).toEqual([true, false]);
  await press(page, "I forgot my password");
  await send(page, { "Your recovery words": owner.words.toUpperCase().replaceAll(" ", "\n"), ...twice("third") });
  await expect(page.getByRole("dialog")).toBeHidden();
  expect(await logsIn("third")).toBe(true);

  await page.getByRole("checkbox", { name: "Ours" }).uncheck();
  await expect.poll(async () => (await owner.run("notices")).albums).toMatchObject([{ album: "Ours", on: false }]);
});

test("a second computer comes by a code and is shut out, and a third by the words @desktop @bodies", async ({ page, open, newPage, owner, newComputer, consoleErrors }) => {
  consoleErrors.allow(/status of 4\d\d/);
  const [second, other] = [await newComputer(), await newPage()];
  await open(owner, "#/account");
  const { central } = await owner.run("login", owner.name, "--password-file", inWorld("password"));
  const makeCode = async () => {
    await press(page, "Add a computer");
    await Promise.all([page.waitForRequest((request) => Boolean(request.postData()?.includes('"approval"'))), send(page, { Password: PASSWORD })]);
    const code = await page.locator(".account-code").textContent();
    // Without a network the code names no server.
    return code.includes("@") ? code : `${code}@${central}`;
  };
  const cancelled = await makeCode();
  await shot(page, "account-code");
  await press(page, "Cancel");
  await open(second, "", other);
  await press(other, "I have an account");
  await checkAccessible(other);
  await shot(other, "welcome-back");
  await press(other, "Add this computer");
  await send(other, { Code: cancelled });
  await expect(other.getByRole("alert")).toContainText("code");
  await send(other, { Code: await makeCode() });
  await seesTheAlbum(other);
  const row = page.getByRole("listitem").filter({ hasText: `${second.name}-pc` });
  await press(row, "Shut out");
  await send(page, { Password: PASSWORD });
  await expect(row).toContainText("No longer yours");

  await open(await newComputer(), "", other);
  await press(other, "I have an account");
  await press(other, "Use your recovery words");
  await shot(other, "welcome-recover");
  await send(other, { "Your name": owner.name, "Your recovery words": owner.words, ...twice("anew"), "Server, if one is written beside the words": central });
  await press(other.getByRole("dialog", { name: "Your account is back" }), "Go on");
  await seesTheAlbum(other);
});

test("the words alone recover an account whose server is lost, and an album from its vault @desktop", async ({ page, open, owner, newComputer, consoleErrors }) => {
  consoleErrors.allow(/status of 403/);
  const vault = newFolder();
  await owner.run("add-vault", vault);
  const account = { "Your name": owner.name, "Your recovery words": owner.words, ...twice("anew") };
  const begin = async () => {
    await open(await newComputer());
    await press(page, "I have an account");
    await press(page, "Use your recovery words");
  };
  await begin();
  await send(page, account);
  await press(page.getByRole("dialog", { name: "Use your recovery words" }), "Go on");
  await expect(page.getByRole("dialog", { name: "Your account is back" })).toContainText("Your albums come back");
  await begin();
  await page.getByRole("combobox").selectOption("folder");
  await page.locator("[name=place]").fill(vault);
  await send(page, account);
  await press(page.getByRole("dialog"), "Go on");
  await seesTheAlbum(page);
});

test("a backup is made, and restored on a new computer @desktop", async ({ page, open, owner, newComputer, consoleErrors }) => {
  consoleErrors.allow(/status of (404|503)/);
  const name = `<i>Zoë & ${owner.name}`;
  const drive = inWorld("user", name);
  mkdirSync(drive);
  await owner.run("--no-lan", "connect", "phone");
  await owner.run("connections", "--end", "all");
  const openDrive = () => press(page, inWorld("user")).then(() => press(page, name));
  await open(owner, "#/safety");
  await press(page, "Choose a drive or folder");
  await openDrive();
  await checkAccessible(page);
  await shot(page, "account-folders");
  await press(page, "Back up now");
  await expect(page.getByRole("listitem").filter({ hasText: "Last backup" })).toContainText(drive);
  renameSync(drive, `${drive}.unplugged`);
  await press(page, "Back up now");
  await expect(page.getByRole("dialog", { name: "Backup" })).toContainText("The last backup is not in");
  await press(page, "Cancel");
  expect(existsSync(drive)).toBe(false);
  renameSync(`${drive}.unplugged`, drive);

  const fresh = await newComputer();
  await open(fresh);
  await owner.stop();
  await press(page, "I have an account");
  await press(page, "Restore a backup");
  await openDrive();
  await press(page, "Go on");
  await expect(page.getByRole("dialog")).toContainText("Guest links have ended.");
  await press(page.getByRole("dialog"), "Go on");
  await seesTheAlbum(page);
  // No other computer can add to the phone's album, so sharing it needs no yes.
  await fresh.run("--no-lan", "guest-link", "--album", "camera");
  // Only the restored central server can say so.
  await expect.poll(async () => (await fresh.run("devices")).complete).toBe(true);
  expect(await fresh.run("login", owner.name, "--password-file", inWorld("password"))).toMatchObject({ user: owner.name });
});

test("the service is turned on, serves the page, and is turned off from it @desktop", async ({ page, open, owner, consoleErrors }) => {
  consoleErrors.allow(/net::ERR_/, /status of 503/);
  const system = (owner.variables.CALOTYPE_TEST_SYSTEM = newFolder());
  for (const folder of ["run/systemd/system", "bin"]) mkdirSync(join(system, folder), { recursive: true });
  writeFileSync(join(system, "bin/systemctl"), SYSTEMCTL, { mode: 0o755 });
  const address = await open(owner, "#/account");
  try {
    await press(page, "Turn on");
    await expect(page.getByText("On. It starts")).toBeVisible();
    await owner.stop();
    await expect.poll(async () => (await owner.run("service")).state).toBe("running");
    await expect(() => page.request.get(address)).toPass();
    await page.reload();
    await press(page, "Turn off");
    await press(page.getByRole("dialog"), "Turn off");
    await expect.poll(() => owner.run("service")).toMatchObject({ installed: false, state: "stopped" });
    await expect(page.getByRole("button", { name: "Turn on", exact: true })).toBeVisible();
    await expect(page.getByText("On. It starts")).toBeHidden();
  } finally {
    await owner.run("service", "remove");
  }
});

test("a member makes the code that gives another their albums back @desktop", async ({ page, open, bob, newAlbum }) => {
  await newAlbum({ photos: 0, members: { bob: "viewer" } });
  await open(bob, "#/account");
  await press(page, "Make a code");
  await press(page.getByRole("dialog"), "Make a code");
  await expect(page.locator(".account-code")).toHaveText(/^\d+(-[a-z]+){3}$/);
});
