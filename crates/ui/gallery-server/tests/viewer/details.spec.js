// The viewer's details: facts, the stack, and what members say about a photo.
import { MARKUP, checkAccessible, expect, shot, swipe, test } from "../harness/index.js";
import { photoAt, viewerOf } from "../harness/viewer.js";

test("the details tell of camera, copies, stars and versions", async ({ page, open, alice, sample, isMobile }) => {
  const hashes = await sample.hashes();
  const { viewer, slide, details, control, shows } = viewerOf(page);
  await open(alice, photoAt(sample, hashes["lake.jpg"]));
  await shows(hashes["lake.jpg"]);
  await expect(details).toBeHidden();
  await control("Details").click();
  const facts = ["Sun, 14 July 2024", "Fujifilm X-T4", "XF23mmF2", "1/250 s · f/5.6 · ISO 160 · 23 mm", /\d+ × \d+ · [\d.]+ .B · JPEG/];
  const people = ["Added by alice", "Safe on 3 computers", "bob’s laptop", "4.5 from 2 members", "I want this one on my wall"];
  for (const text of [...facts, ...people]) await expect(details).toContainText(text);
  await expect(details.getByRole("listitem").filter({ hasText: /^bob$/ }).getByRole("img", { name: "4 stars" })).toBeVisible();
  await checkAccessible(page);
  await shot(page, "viewer-details");

  await details.getByRole("button", { name: /lake-sepia\.jpg/ }).click();
  await shows(hashes["lake-sepia.jpg"]);
  await expect(details.getByRole("heading", { name: "Edits" })).toBeVisible();
  // The node also verifies by itself, when it has time.
  await control("Check now").evaluateAll((buttons) => buttons[0]?.click());
  await expect(details.getByText("Checked", { exact: true })).toBeVisible();
  await expect(slide.getByRole("img", { name: "Before" })).toHaveAttribute("src", new RegExp(`${hashes["lake.jpg"]}.*with_boxes=true`));
  await checkAccessible(page);
  await shot(page, "viewer-version");
  const slider = slide.getByRole("slider", { name: "Before and after" });
  const { x, y, width, height } = await slider.boundingBox();
  if (isMobile) await swipe(page, [x + width / 2, y + height / 2, x, y + height / 2]);
  else await slider.press("Home");
  await expect(slider).toHaveValue("0");
  await control("Compare").click();
  await expect(slider).toHaveCount(0);

  await page.evaluate((hash) => (location.hash = hash), photoAt(sample, hashes[`${MARKUP}.jpg`]));
  await expect(details.getByRole("textbox", { name: "Caption" })).toHaveValue(MARKUP);
  await expect(details.getByText(MARKUP, { exact: true }).last()).toBeVisible();
  await expect(viewer.locator(".viewer-title")).toContainText(`${MARKUP}.jpg`);
  await expect(page.locator("img[src=x]")).toHaveCount(0);
});

test("members talk about a photo, live, and nothing typed is lost", async ({ page, open, alice, bob, newAlbum, consoleErrors }) => {
  const album = await newAlbum({ photos: 2, members: { bob: "contributor" } });
  const { "photo-2.jpg": first, "photo-1.jpg": second } = await album.hashes();
  const { viewer, details, control, shows } = viewerOf(page);
  const atBob = (name = "photo-2.jpg") => bob.attempt("--album", album.id, "info", name).then(({ reply }) => reply.image);
  const [caption, comment] = ["Caption", "Write a comment"].map((name) => details.getByRole("textbox", { name }));
  await open(alice, photoAt(album, first));
  await shows(first);

  await page.keyboard.press("4");
  await page.keyboard.press("c");
  await page.keyboard.type("Is this 3");
  await album.run(bob, "comment", "photo-2.jpg", "What a sky");
  await album.run(bob, "caption", "photo-2.jpg", "From bob");
  await expect(details).toContainText("What a sky");
  await expect(caption).toHaveValue("From bob");
  await page.keyboard.type(" years ago?");

  await page.keyboard.press("Escape");
  await page.keyboard.press("ArrowRight");
  await shows(second);
  await expect(comment).toHaveValue("");
  await page.keyboard.press("ArrowLeft");
  await expect(comment).toHaveValue("Is this 3 years ago?");
  await comment.press("Enter");
  await expect(details.getByRole("listitem").filter({ hasText: "Is this 3 years ago?" })).toBeVisible();

  await caption.selectText();
  await page.keyboard.type("Our <b>hill</b>");
  await album.run(bob, "caption", "photo-2.jpg", "From bob again");
  await album.run(bob, "tag", "sky", "photo-2.jpg");
  await expect(control("Remove the tag sky")).toBeVisible();
  await expect(caption).toHaveValue("Our <b>hill</b>");
  await details.getByLabel("Add a tag").pressSequentially("hills");
  await page.keyboard.press("Enter");
  await expect(control("Remove the tag hills")).toBeVisible();
  await control("Remove the tag sky").press("Enter");
  await control("Remove the comment of bob").press("Enter");
  await expect.poll(atBob).toMatchObject({
    caption: "Our <b>hill</b>",
    tags: ["hills"],
    comments: [{ user: "alice", text: "Is this 3 years ago?" }],
    rating: { mean: 4 },
  });

  consoleErrors.allow(/status of 4\d\d .*api\/command/);
  await comment.fill("long ".repeat(500));
  await comment.press("Enter");
  await expect(viewer.getByText("This text is too long")).toBeVisible();
  await expect(comment).toHaveValue("long ".repeat(500).trim());

  await control("Rename").press("Enter");
  await page.keyboard.type("hill");
  await page.keyboard.press("Enter");
  await expect(viewer.locator(".viewer-title")).toContainText("hill.jpg");
  await expect.poll(() => atBob("hill.jpg")).toMatchObject({ hash: first });
});

test("a double click removes one comment @desktop @bodies", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  for (const text of ["one", "two", "three", "four"]) await album.run(alice, "comment", "photo-1.jpg", text);
  const { details, control } = viewerOf(page);
  const [texts, remove] = [details.locator(".viewer-comments .viewer-text"), control("Remove the comment of alice").first()];
  await open(alice, photoAt(album, (await album.hashes())["photo-1.jpg"]));
  await control("Details").click();
  let removals = 0;
  page.on("request", (request) => (removals += Number(Boolean(request.postData()?.includes('"remove"')))));
  await remove.dblclick();
  await expect(texts).toHaveText(["two", "three", "four"]);
  // The second click may also come when the next comment has moved under the pointer.
  await remove.dispatchEvent("click", { detail: 2 });
  await album.run(alice, "comment", "photo-1.jpg", "five");
  await expect(texts).toHaveText(["two", "three", "four", "five"]);
  expect(removals).toBe(1);
});

test("a caption that could not be saved is there when the user comes back @desktop", async ({ page, open, alice, newAlbum, consoleErrors }) => {
  consoleErrors.allow(/status of 503/);
  const album = await newAlbum({ photos: 2 });
  const { "photo-2.jpg": first, "photo-1.jpg": second } = await album.hashes();
  const { viewer, details, control, shows } = viewerOf(page);
  const caption = details.getByRole("textbox", { name: "Caption" });
  const refuse = (route) => route.fulfill({ status: 503, json: { error: { code: "busy", message: "not now" } } });
  await open(alice, photoAt(album, first));
  await control("Details").click();
  await caption.fill("Our hill");
  await page.route(/api\/command/, refuse);
  await control("Next").click();
  await shows(second);
  await expect(viewer.getByText("Not now")).toBeVisible();
  await page.unroute(/api\/command/, refuse);
  await control("Previous").click();
  await expect(caption).toHaveValue("Our hill");
  await caption.press("Enter");
  await expect(viewer.getByText("Caption saved")).toBeVisible();
});

test("a viewer and a guest are offered only what they may do @desktop", async ({ page, open, alice, carol, sample }) => {
  const { "lake.jpg": lake, "waves.mp4": waves } = await sample.hashes();
  const { slide, details, control, shows } = viewerOf(page);
  await open(carol, photoAt(sample, lake));
  await control("Details").click();
  await expect(details).toContainText("The last evening");
  await expect(details.getByRole("textbox")).toHaveAccessibleName("Write a comment");
  for (const name of ["Edit", "Rename", "Remove the tag holiday"]) await expect(control(name)).toHaveCount(0);
  await control("More").click();
  await expect(page.getByRole("menuitem")).toHaveText(["Download", "Download as JPEG…", "Download all its files", "Similar photos", "Edit together", "Add to an album"]);

  const { id, url } = await sample.run(alice, "guest-link");
  await page.goto(url);
  await page.locator(`img[src*="small/${lake}"]`).last().click({ force: true });
  await shows(lake);
  await control("Details").click();
  await expect(details).toContainText("The last evening");
  await expect(details).not.toContainText(/alice|carol|computer|Fingerprint/);
  await expect(details.getByRole("textbox")).toHaveCount(0);
  for (const name of ["Edit", "Rename", "5 stars"]) await expect(control(name)).toHaveCount(0);
  // A guest who gets no originals gets a copy of a film.
  await page.evaluate(([from, to]) => (location.hash = location.hash.replace(from, to)), [lake, waves]);
  await expect(slide.locator("video")).toHaveJSProperty("videoWidth", 480);
  await page.goto("about:blank");
  await alice.run("guest-links", "--end", id);
});

test("the heart is five stars, Share gets the picture, and the menu is short", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "set-date", "photo-1.jpg", "--to", "1974-08-17");
  // Browsers on Linux have no sheet. This one refuses once, as a real one does when the tap was too long ago.
  await page.addInitScript(() => {
    window.shared = [];
    navigator.canShare = () => true;
    navigator.share = async ({ files: [file] }) => {
      const { width } = await createImageBitmap(file);
      const hasDate = (await file.text()).includes("1974:08:17 ");
      if (window.shared.push([file.name, file.type, width > 512, hasDate]) === 1) throw new DOMException("too late", "NotAllowedError");
    };
  });
  const { control } = viewerOf(page);
  await open(alice, photoAt(album, (await album.hashes())["photo-1.jpg"]));
  for (const stars of [5, null]) {
    await control("Favourite").press("Enter");
    await expect.poll(async () => (await album.run(alice, "info", "photo-1.jpg")).image.rating.mine).toBe(stars);
    await expect(control("Favourite")).toHaveAttribute("aria-pressed", String(stars === 5));
  }
  await control("Share").press("Enter");
  await page.locator(".toast").getByRole("button", { name: "Share" }).click();
  await expect.poll(() => page.evaluate(() => window.shared[1])).toEqual(["photo-1.jpg", "image/jpeg", true, true]);
  await control("More").press("Enter");
  await expect(page.getByRole("menuitem").last()).toHaveText("Remove from the album");
  expect(await page.getByRole("menuitem").count()).toBeLessThanOrEqual(6);
  await shot(page, "viewer-share");
});

test("a photo whose edits each lack a box says so, and is not downloaded @desktop", async ({ page, open, alice, bob, newAlbum }) => {
  const album = await newAlbum({ photos: 1, members: { bob: "contributor" } });
  await album.sync();
  await album.run(bob, "offline");
  await album.run(bob, "filter", "photo-1.jpg", "hide:10,10,9,9+crop:0,0,60,60");
  await album.run(alice, "filter", "photo-1.jpg", "hide:30,30,9,9+crop:5,5,60,60");
  await album.run(bob, "online");
  await album.sync();

  await open(alice, photoAt(album, (await album.hashes())["photo-1.jpg"]));
  await expect(page.locator("dialog.viewer").getByText(/^No edit of this photo hides all/)).toBeVisible();
  await page.locator("dialog.viewer").getByRole("button", { name: "More", exact: true }).press("Enter");
  await page.getByRole("menuitem", { name: "Download", exact: true }).click();
  await expect(page.getByText(/^photo-1.jpg: No edit of this photo/)).toBeVisible();
});

test("the details and the title name a version after its photo @desktop", async ({ page, open, alice, newAlbum }) => {
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "filter", "photo-1.jpg", "invert", "--show");
  const { viewer, details, control } = viewerOf(page);

  await open(alice, photoAt(album, (await album.hashes())["photo-1.jpg"]));
  await control("Details").click();
  await details.getByRole("button", { name: /photo-1 \(edited\)/ }).click();
  await expect(details.getByRole("heading", { name: "Edits" })).toBeVisible();
  await expect(viewer.locator(".viewer-title")).toContainText("photo-1 (edited)");
});

test("a version from before a box is not downloaded @desktop", async ({ page, open, alice, newAlbum, consoleErrors }) => {
  consoleErrors.allow(/status of 4\d\d .*api\/download/);
  const album = await newAlbum({ photos: 1 });
  await album.run(alice, "filter", "photo-1.jpg", "invert", "--as", "early.jpg");
  await album.run(alice, "filter", "photo-1.jpg", "hide:10,10,9,9");

  await open(alice, photoAt(album, (await album.hashes())["early.jpg"]));
  await page.locator("dialog.viewer").getByRole("button", { name: "More", exact: true }).press("Enter");
  await page.getByRole("menuitem", { name: "Download", exact: true }).click();
  await expect(page.getByText(/early.jpg shows what/)).toBeVisible();
});
