// Albums for the tests: the sample that all of them may look at, and small ones that a test may change.
import { execFileSync } from "node:child_process";

import { Member } from "./members.js";
import { makeFilm, makePhotos } from "./pictures.js";
import { nextNumber, once, until } from "./world.js";

/** In a name, a caption, a comment and a chat line of the sample. A page that took it for HTML would have an element `img[src=x]`. */
export const MARKUP = "<img src=x onerror=alert(1)> &amp; \"so\"";

export class Album {
  /**
   * @param {{id: string, name: string}} names
   * @param {Member[]} members the owner first
   */
  constructor({ id, name }, members) {
    Object.assign(this, { id, name, members, owner: members[0] });
  }

  /**
   * @param {Member} owner
   * @param {{name?: string, photos?: number | import("./pictures.js").PhotoWish[], files?: string[], members?: Record<string, string>}} wish
   *   `members` has a role for each name
   * @returns {Promise<Album>} one of which all its members have everything
   */
  static async make(owner, { name = `Trip ${nextNumber()}`, photos = 3, files = [], members = {} } = {}) {
    const { album_id: id } = await owner.run("create-album", name);
    const album = new Album({ id, name }, [owner]);
    const paths = [...(await makePhotos(photos)), ...files];
    if (paths.length) await album.run(owner, "--no-sync", "add-image", ...paths);
    for (const [user, role] of Object.entries(members)) {
      const member = await Member.named(user);
      await album.run(owner, "--no-sync", "add-user", user, "--role", role);
      // A node that was turned away after an earlier album dials again only within a minute.
      await until(`${user} has entered`, async () => (await member.attempt("enter-album", id)).code === 0);
      album.members.push(member);
    }
    await album.sync();
    return album;
  }

  /**
   * Runs a member's command in this album.
   * @param {Member} member
   * @param {...string} words
   * @returns {Promise<any>} what it printed with `--json`
   */
  run(member, ...words) {
    return member.run("--album", this.id, ...words);
  }

  /** Waits until all members have everything. */
  async sync() {
    if (this.members.length > 1) await Promise.all(this.members.map((member) => this.run(member, "sync", "--timeout", "60s")));
  }

  /** @returns {Promise<Record<string, string>>} the hash of each file, by its name */
  async hashes() {
    const { images } = await this.run(this.owner, "get-images");
    return Object.fromEntries(images.map(({ name, hash }) => [name, hash]));
  }

  /** Takes the album out of its members' homes, as far as the test has left it there. */
  async discard() {
    await this.owner.attempt("--no-sync", "--yes", "delete-album", this.id);
    await Promise.all(this.members.map((member) => member.attempt("--no-sync", "--yes", "quit-album", this.id)));
  }
}

/** The days of the sample's plain photos, with how many were taken on each. */
const DAYS = { "2024-07-14": 4, "2024-07-13": 5, "2024-03-30": 3, "2023-10-08": 4, "2022-08-20": 5, "2021-05-02": 3, "2019-06-21": 3 };

/**
 * @param {Member} alice
 * @returns {Promise<{id: string, name: string}>}
 */
async function makeSample(alice) {
  const days = Object.entries(DAYS).flatMap(([day, count]) => [...Array(count).keys()].map((hour) => `${day}T1${hour}:00:00`));
  const plain = days.map((taken, index) => ({ name: `IMG_${1001 + index}.jpg`, taken, picture: index + 5 }));
  // A leap year has every day.
  const today = new Date().toISOString().slice(5, 10);
  const [lake, ...others] = await makePhotos([
    { name: "lake.jpg", taken: "2024-07-14T19:30:00" },
    { name: "live.jpg", taken: "2024-07-14T18:00:00" },
    { name: "tower.jpg", taken: "2024-07-14T17:00:00" },
    { name: `${MARKUP}.jpg`, taken: "2019-06-21T09:00:00" },
    { name: "on-this-day.jpg", taken: `2020-${today}T12:00:00` },
    { name: "undated.jpg", taken: null, picture: 33 },
    ...plain,
  ]);
  const camera = ["-Make=Fujifilm", "-Model=X-T4", "-LensModel=XF23mmF2", "-FNumber=5.6", "-ExposureTime=1/250", "-ISO=160", "-FocalLength=23"];
  const place = ["-GPSLatitude=57.27", "-GPSLatitudeRef=N", "-GPSLongitude=6.21", "-GPSLongitudeRef=W"];
  execFileSync("exiftool", ["-q", "-overwrite_original", ...camera, ...place, lake]);
  const films = [
    await makeFilm({ name: "waves.mp4", taken: "2024-07-14T16:00:00", picture: 35, flags: ["-metadata", "location=+57.2700-006.2100/"] }),
    await makeFilm({ name: "live.mov", taken: "2024-07-14T18:00:00", seconds: 2, picture: 1 }),
  ];
  const bobs = others.splice(-3);
  const members = { bob: "contributor", carol: "viewer" };
  const album = await Album.make(alice, { name: "Summers", photos: 0, files: [lake, ...others, ...films], members });
  const [, bob, carol] = album.members;
  const does = async (member, ...commands) => {
    for (const words of commands) await album.run(member, "--no-sync", ...words);
  };
  await Promise.all([
    does(
      alice,
      ["describe-album", "Where we were when it was warm"],
      ["set-cover", "lake.jpg"],
      ["caption", "lake.jpg", "The last evening"],
      ["caption", `${MARKUP}.jpg`, MARKUP],
      ["tag", "holiday", "lake.jpg", "tower.jpg"],
      ["rate-image", "lake.jpg", "tower.jpg", "5"],
      ["say", "All of July is in now"],
    ),
    does(
      bob,
      ["add-image", ...bobs],
      ["filter", "lake.jpg", "sepia", "--as", "lake-sepia.jpg"],
      ["rate-image", "lake.jpg", "4"],
      ["comment", `${MARKUP}.jpg`, MARKUP],
      ["say", MARKUP],
    ),
    does(carol, ["comment", "lake.jpg", "I want this one on my wall"]),
  ]);
  await album.sync();
  return { id: album.id, name: album.name };
}

/** @returns {Promise<Album>} the sample, which is made when it is first asked for */
export async function sampleAlbum() {
  const members = [await Member.named("alice")];
  members.push(...(await Promise.all(["bob", "carol"].map(Member.named))));
  return new Album(await once("sample", () => makeSample(members[0])), members);
}
