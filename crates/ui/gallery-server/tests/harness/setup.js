// Makes the folder of a run's world, and ends the world's processes after the last test.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { PASSWORD, endAll } from "./members.js";

/** @returns {() => Promise<void>} what ends the run */
export default function setUp() {
  const world = mkdtempSync(join(tmpdir(), "calotype-web-"));
  process.env.CALOTYPE_WORLD = world;
  for (const folder of ["run", "pids", "user/calotype"]) mkdirSync(join(world, folder), { recursive: true, mode: 0o700 });
  // The only LAN that a test may use is the one that gallery.sh makes for it.
  const lan = Boolean(process.env.CALOTYPE_TEST_LAN);
  writeFileSync(join(world, "user/calotype/config.toml"), `internet = false\nmdns = false\nlan = ${lan}\n`);
  writeFileSync(join(world, "password"), `${PASSWORD}\n`);
  return async () => {
    await endAll();
    if (process.env.KEEP) console.log(`homes and logs: ${world}`);
    else rmSync(world, { recursive: true, force: true });
  };
}
