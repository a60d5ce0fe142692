// The checks that all other specs rely on can fail, and the sample has what they expect.
import { ConsoleErrors } from "./harness/pages.js";
import { TerminalTalk } from "./harness/terminal_talk.js";
import { MARKUP, checkAccessible, expect, test } from "./harness/index.js";

test("the sample has stacks, a film and markup, at a paired page @desktop", async ({ sample, carol, open, page }) => {
  const { images } = await sample.run(carol, "get-images", "--stacks");
  const stackOf = (name) => images.find((image) => image.name === name).stack;
  expect(images).toHaveLength(34);
  expect([stackOf("live.jpg").films, stackOf("lake.jpg").versions]).toEqual([1, 1]);
  expect(images.map((image) => image.name)).toEqual(expect.arrayContaining(["waves.mp4", `${MARKUP}.jpg`]));
  await open(carol, `#/album/${sample.id}`);
  await expect(page.getByRole("heading", { name: "Summers" })).toBeVisible();
});

test("a button without a name and an error on the console are noticed @desktop", async ({ page, context, consoleErrors }) => {
  const strict = new ConsoleErrors();
  strict.watch(context);
  consoleErrors.allow(/on purpose/);
  await page.setContent("<html lang=en><title>x</title><button></button><script>console.error('on purpose')</script>");
  await expect(checkAccessible(page)).rejects.toThrow(/button-name/);
  expect(() => strict.check()).toThrow(/on purpose/);
});

test("a toast or an error that names a command or a flag is noticed @desktop", async ({ page, context, terminalTalk }) => {
  const strict = new TerminalTalk();
  await strict.watch(context);
  const show = (html) => page.evaluate((html) => document.body.insertAdjacentHTML("beforeend", html), html);
  await page.goto("data:text/html,<body>");

  await show("<p class=problem>calotype runs in /backup/photos</p>");
  for (const [html, text] of [
    ["<div class=toast><p>@</p></div>", "Calotype enter-album Summer"],
    ["<p class=problem>@</p>", "see /getImages."],
    ["<p role=alert>@</p>", "add --yes"],
  ]) {
    await show(html.replace("@", text));
    await expect.poll(() => Promise.resolve().then(() => strict.check()).catch(String)).toContain(text);
    strict.allow(text);
    terminalTalk.allow(text);
  }
  strict.check();
});
