// Reading the recovery words from the page, and typing them back.
import { expect } from "@playwright/test";

/** @type {(page: import("@playwright/test").Page) => Promise<string[]>} */
export async function shownWords(page) {
  const words = page.getByRole("list", { name: "Recovery words" }).getByRole("listitem");
  await expect(words).toHaveCount(24);
  return words.allTextContents();
}

/** @type {(page: import("@playwright/test").Page, words: string[]) => Promise<void>} */
export async function typeAskedWords(page, words) {
  const labels = page.getByText(/^Word \d+$/);
  await labels.first().waitFor();
  for (const label of await labels.all()) await label.fill(words[Number((await label.textContent()).slice(5)) - 1]);
  await page.keyboard.press("Enter");
}
