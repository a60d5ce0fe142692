// Faces in the People view, with the made-up model: a coloured square is a face.
import { Album } from "../harness/albums.js";
import { draw, startWithHub } from "../harness/finding.js";
import { checkAccessible, expect, shot, test } from "../harness/index.js";

const [ANN, BEN] = ["d080", "30a0"];
const NAME = "<i>Ann</i>";

/** `NUMBER.png` for each number. @param {string} person red and green, in hex @param {number[]} numbers */
const portraits = (person, numbers) =>
  draw(Object.fromEntries(numbers.map((number) => [`${number}.png`, ["-f", "lavfi", "-i", `color=0x${person}${number}0:s=48x48,format=rgb24`]])));

test("faces are found when asked for, a group is named, suggestions are confirmed, and it can be stopped", async ({ page, open, newHome }) => {
  const member = await newHome();
  const hub = await startWithHub(member);
  const album = await Album.make(member, { photos: 0, files: [...portraits(ANN, [0, 1, 2, 3]), ...portraits(BEN, [4, 5, 6])] });
  const section = page.getByRole("region", { name: "Faces" });
  const cards = section.getByRole("listitem");
  const press = (/** @type {string} */ name) => page.getByRole("button", { name, exact: true }).click();
  // It would cover buttons, from a moment that depends on the machine's speed.
  const closeReminder = () => page.getByRole("region", { name: "Your recovery words" }).getByRole("button", { name: "Close" }).click();
  const named = async () => (await album.run(member, "get-images", "--person", NAME)).images.map(({ name }) => name[0]).sort().join("");

  await open(member, `#/album/${album.id}/people`);
  await closeReminder();
  await expect(section).toContainText("It first downloads");
  await shot(page, "faces-off");
  expect(hub.requests).toEqual([]);
  hub.release();
  await press("Find faces");
  await expect(cards).toHaveText(["Who is this?4 photos", "Who is this?3 photos"]);
  hub.close();

  await cards.first().click();
  await page.getByRole("checkbox", { name: "3.png" }).uncheck();
  await checkAccessible(page);
  await shot(page, "faces-group");
  await press("Give a name");
  await page.getByLabel("Name", { exact: true }).fill(NAME);
  await page.keyboard.press("Enter");
  await expect(cards).toHaveText(["Who is this?3 photos"]);

  await album.run(member, "add-image", ...portraits(ANN, [7, 8, 9]));
  await album.run(member, "index", "--faces");
  await page.reload();
  await closeReminder();
  await expect(cards).toHaveText([`Is this ${NAME}?3 photos`, "Who is this?3 photos"]);
  expect(await named()).toBe("012");
  await checkAccessible(page);
  await shot(page, "faces-suggestions");
  await cards.first().click();
  await page.getByRole("checkbox", { name: "8.png" }).uncheck();
  await press("Confirm");
  await expect(cards).toHaveCount(1);
  expect(await named()).toBe("01279");

  await cards.click();
  await press("Hide");
  await expect(section).toContainText("No faces are waiting for a name.");
  await press("Show rare and hidden faces");
  await expect(cards).toHaveText(["Who is this?3 photos · Hidden", "Who is this?2 photos"]);

  await press("Stop finding faces");
  await press("OK");
  await expect(cards).toHaveCount(0);
  await press("Forbid finding faces");
  await press("OK");
  await expect(section.getByRole("button")).toHaveText(["Allow finding faces"]);
});

test("a doubtful face is offered unticked, and is named only when it is ticked", async ({ page, open, newHome }) => {
  // For the made-up model, the faces 5 and 7 of this person are as like face 0 as those of two babies are.
  const BABY = "410c";
  const member = await newHome();
  const hub = await startWithHub(member);
  hub.release();
  const album = await Album.make(member, { photos: 0, files: portraits(BABY, [0, 1, 5, 7]) });
  await album.run(member, "name-person", "Mia", "0.png");
  await album.run(member, "index", "--faces", "--yes");
  hub.close();
  const card = page.getByRole("region", { name: "Faces" }).getByRole("listitem").filter({ hasText: "Is this Mia?" });
  const named = async () => (await album.run(member, "get-images", "--person", "Mia")).images.map(({ name }) => name[0]).sort().join("");

  await open(member, `#/album/${album.id}/people`);
  await page.getByRole("region", { name: "Your recovery words" }).getByRole("button", { name: "Close" }).click();
  await expect(card).toHaveText("Is this Mia?1 photo · perhaps 2");
  await card.click();
  await expect(page.getByRole("checkbox", { name: "1.png" })).toBeChecked();
  await expect(page.getByRole("checkbox", { name: "7.png" })).not.toBeChecked();
  await page.getByRole("checkbox", { name: "5.png" }).check();
  await checkAccessible(page);
  await shot(page, "faces-perhaps");
  await page.getByRole("button", { name: "Confirm", exact: true }).click();
  await expect.poll(named).toBe("015");

  // Nothing was said about the face that was left unticked.
  await expect(card).toHaveCount(1);
  await card.click();
  await expect(page.getByRole("dialog").getByRole("checkbox")).toHaveCount(1);
});
