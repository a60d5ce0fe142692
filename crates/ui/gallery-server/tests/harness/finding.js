// What the tests of finding need: photos with positions, copies and plain colours, and a member whose node can get the tiny model.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { basename, join } from "node:path";

import { Album } from "./albums.js";
import { Member, PROGRAM, environment } from "./members.js";
import { makePhotos, newFolder } from "./pictures.js";
import { inWorld, once } from "./world.js";

/** Each photo's name, day, latitude and longitude. */
const JOURNEYS = [
  ["colosseum.jpg", "2019-05-03", 41.8902, 12.4922],
  ["pantheon.jpg", "2019-05-04", 41.8986, 12.4769],
  ["trevi.jpg", "2023-09-10", 41.9009, 12.4833],
  ["duomo.jpg", "2019-05-07", 43.7731, 11.256],
  ["uffizi.jpg", "2019-05-08", 43.7678, 11.2553],
  ["tram.jpg", "2022-04-16", 38.7139, -9.1334],
  ["harbour.jpg", "2024-07-14", 60.3971, 5.3244],
];

/** @returns {Promise<Album>} one that tests only look at: JOURNEYS, and home.jpg without a position. It is dora's, so alice keeps one album */
export async function journeys() {
  const dora = await Member.named("dora");
  const make = async () => {
    const files = await makePhotos([...JOURNEYS.map(([name, day]) => ({ name, taken: `${day}T12:00:00` })), { name: "home.jpg" }]);
    const tagsOf = ([, , north, east], index) => [
      ...[`-GPSLatitude*=${north}`, `-GPSLongitude*=${east}`, "-Make=Fujifilm", "-Model=X-T4"].map((tag) => tag.replace("-GPS", "-EXIF:GPS")),
      files[index],
      "-execute",
    ];
    execFileSync("exiftool", [...JOURNEYS.flatMap(tagsOf).slice(0, -1), "-common_args", "-q", "-overwrite_original"]);
    const album = await Album.make(dora, { name: "Journeys", photos: 0, files });
    await album.run(dora, "--no-sync", "caption", "tram.jpg", "A café on the way");
    await album.run(dora, "--no-sync", "tag", "church", "pantheon.jpg", "duomo.jpg");
    return { id: album.id, name: album.name };
  };
  return new Album(await once("journeys", make), [dora]);
}

/**
 * Has ffmpeg write pictures into a new folder.
 * @param {Record<string, string[]>} pictures for each name the words that give its input and filters
 * @returns {string[]} their paths
 */
export function draw(pictures) {
  const folder = newFolder();
  return Object.entries(pictures).map(([name, words]) => {
    execFileSync("ffmpeg", ["-v", "error", ...words, "-frames:v", "1", join(folder, name)]);
    return join(folder, name);
  });
}

/**
 * Gives a new home an account, and starts its node with the tiny model, which it has to download from a server of this test.
 * @param {Member} member
 * @returns {Promise<{requests: string[], release: () => void, close: () => void}>} the server, which holds its answers until `release`
 */
export async function startWithHub(member) {
  const folder = newFolder();
  execFileSync(PROGRAM, ["--write-test-model", folder], { env: environment() });
  const requests = [];
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const server = createServer(async ({ url }, response) => {
    requests.push(basename(url));
    await released;
    // A file of the made-up model for faces holds its own name.
    response.end(url.endsWith(".onnx") ? basename(url) : readFileSync(join(folder, basename(url))));
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  member.variables = { CALOTYPE_TEST_MODEL: "colours", CALOTYPE_MODEL_CACHE: newFolder(), HF_ENDPOINT: `http://127.0.0.1:${server.address().port}` };
  await member.start("--register", "--user", member.name, "--password-file", inWorld("password"));
  return { requests, release, close: () => server.close().closeAllConnections() };
}
