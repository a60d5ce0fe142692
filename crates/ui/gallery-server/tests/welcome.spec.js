// Beginning in a new home.
import { readFileSync } from "node:fs";

import { PASSWORD, checkAccessible, expect, makePhotos, shot, test } from "./harness/index.js";
import { shownWords, typeAskedWords } from "./harness/words.js";

/** @type {(page: import("@playwright/test").Page, name: string, again?: string) => Promise<void>} */
async function sendAccount(page, name, again = PASSWORD) {
  await page.getByLabel("Your name").fill(name);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.getByLabel("Password again").fill(again);
  await page.keyboard.press("Enter");
}

/** @param {import("@playwright/test").Page} page */
const reminderOf = (page) => page.getByRole("region", { name: "Your recovery words" });

/** @param {import("@playwright/test").Page} page */
async function addFirstPhoto(page) {
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), page.getByRole("button", { name: "Add photos" }).click()]);
  await expect(reminderOf(page)).toBeHidden();
  await chooser.setFiles(await makePhotos(1));
  await expect(page.locator(".tile.loaded")).toHaveCount(1);
}

test("a new home shows its first photo after one form, keeps its recovery words, and logs in again", async ({ page, open, newHome, consoleErrors }) => {
  const user = await newHome();
  const album = `Photos of ${user.name}`;
  const address = await open(user);
  await expect(page.getByRole("button", { name: /Join with a code/ })).toBeVisible();
  await checkAccessible(page);
  await shot(page, "welcome");
  await expect(page.locator("input")).toHaveCount(3);
  await sendAccount(page, user.name, "another");
  await expect(page.getByRole("alert")).toHaveText("The passwords do not match.");
  await shot(page, "welcome-form");
  await sendAccount(page, user.name);
  await addFirstPhoto(page);
  await expect(reminderOf(page)).toBeVisible();
  await checkAccessible(page);
  await shot(page, "words-reminder");

  await reminderOf(page).getByRole("button", { name: "Show the words" }).click();
  const words = await shownWords(page);
  await checkAccessible(page);
  await shot(page, "welcome-words");
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Save as a file" }).click()]);
  expect(readFileSync(await download.path(), "utf8")).toContain(words.join(" "));
  await page.getByRole("button", { name: "I have kept them" }).click();
  await typeAskedWords(page, words.map(() => "wrong"));
  await expect(page.getByRole("alert")).toContainText("That is not word");
  await typeAskedWords(page, words);
  await expect(page.getByRole("heading", { name: album })).toBeVisible();
  expect((await user.run("list")).albums).toMatchObject([{ name: album, owner: user.name }]);

  consoleErrors.allow(/status of 403/);
  await user.run("logout");
  await page.goto(address);
  await expect(page.getByRole("heading", { name: `Welcome back, ${user.name}` })).toBeVisible();
  await page.getByLabel("Password").fill("not it");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("alert")).toContainText(/password/i);
  await page.getByLabel("Password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  await expect(page.getByRole("heading", { name: album })).toBeVisible();
});

test("a new home joins with the code that another page shows", async ({ page, open, newPage, newHome, newAlbum, alice, consoleErrors }) => {
  const [album, user, host] = [await newAlbum({ photos: 2 }), await newHome(), await newPage()];
  await open(alice, `#/album/${album.id}/members`, host);
  await host.getByRole("button", { name: "Invite" }).click();
  await host.getByRole("radio", { name: /Can look/ }).check();
  await host.getByRole("button", { name: "Make a code" }).click();
  const code = await host.locator(".code").textContent();

  consoleErrors.allow(/status of 4\d\d .*api\/command/);
  await open(user);
  await page.getByRole("button", { name: /Join with a code/ }).click();
  await page.getByLabel("Code").fill("no code");
  await sendAccount(page, user.name);
  await expect(page.getByRole("alert")).toContainText(/code/);
  await page.getByLabel("Code").fill(code.replaceAll("-", " "));
  await sendAccount(page, user.name);
  await expect(page.getByRole("link", { name: /^photo-1\.jpg/ })).toBeVisible();
  await expect(reminderOf(page)).toBeVisible();
  await expect(host.getByRole("dialog")).toContainText(`${user.name} has joined`);
  await host.getByRole("button", { name: "Done" }).click();
  await expect(host.getByLabel(`Role of ${user.name}`)).toHaveValue("viewer");
});

test("a name may have spaces, and words that were not kept are asked for until they are", async ({ page, open, newHome }) => {
  const user = await newHome();
  const address = await open(user);
  await page.getByLabel("Your name").fill("<b>Zoë</b>");
  expect(await page.getByLabel("Your name").evaluate((input) => input.validationMessage)).toContain("only letters");
  await sendAccount(page, `Zoë ${user.name}`);
  await addFirstPhoto(page);
  const reminder = reminderOf(page);
  await reminder.getByRole("button", { name: "Show the words" }).click();
  const words = await shownWords(page);
  await page.getByRole("button", { name: "Later" }).click();
  await reminder.getByRole("button", { name: "Close" }).click();

  const stored = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, history.state, document.cookie]));
  expect(stored).not.toContain(words.slice(0, 2).join(" "));

  await page.goto("about:blank");
  await user.stop("SIGKILL");
  await user.start();
  await expect(() => page.goto(address)).toPass();
  await reminder.getByRole("button", { name: "Show the words" }).click();
  await page.getByLabel("Password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  expect(await shownWords(page)).toEqual(words);
  await page.getByRole("button", { name: "I have kept them" }).click();
  await typeAskedWords(page, words);
  await expect(page.getByRole("heading", { name: `Photos of Zoë ${user.name}` })).toBeVisible();
  expect(await page.evaluate(async () => (await fetch("api/home")).json())).toMatchObject({ user: `Zoë-${user.name}`, asks_for_words: false });
});

test("a short password gets a remark while it is typed", async ({ page, open, newHome }) => {
  await open(await newHome());
  await page.getByRole("button", { name: /Join with a code/ }).click();
  const password = page.getByLabel("Password", { exact: true });
  const remark = page.getByText("A password this short is easy to guess.");

  for (const [typed, isShort] of [["x", true], ["", false], ["seven 7", true], ["eight 88", false]]) {
    await password.fill(typed);
    await expect(remark).toBeVisible({ visible: isShort });
  }
});
