// A real job service, with a worker whose algorithm `dream` stands in for a diffusion model.
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";

import { PROGRAM, environment, launch } from "./members.js";
import { inWorld, once, until } from "./world.js";

const LAB = resolve(process.env.CALOTYPE_LAB ?? resolve(dirname(PROGRAM), "calotype-lab"));

/** Paints a green picture if the text has a forest in it, and else a blue one. It notes each text in the file `dreamt`. */
const DREAM = `
echo "$3" >> "$(dirname "$0")/dreamt"
case "$3" in *forest*) colours='g=200-Y/4:b=40' ;; *) colours='g=90+Y/4:b=230' ;; esac
exec ffmpeg -v error -y -f lavfi -i "color=size=512x512,format=gbrp,geq=r=30+Y/8:$colours" -frames:v 1 "$2"
`;

/** @returns {Promise<string>} the address of the service, which is started when it is first asked for, and ends with the world */
export const dreamingLab = () =>
  once("lab", async () => {
    const { http } = await launch("lab", ["serve", "--http", "127.0.0.1:0", "--data", inWorld("lab"), "--workers", "0"], "ready file", {}, LAB);

    writeFileSync(inWorld("dream.sh"), DREAM);
    const words = ["worker", "--controller", http, "--worker-name", "dreamer", "--algorithm", `dream=sh '${inWorld("dream.sh")}'`];
    const worker = spawn(LAB, words, { env: { ...environment(), TMPDIR: inWorld() }, stdio: "ignore" });
    worker.unref();
    writeFileSync(inWorld("pids", "lab-worker"), String(worker.pid));

    const url = `http://${http}`;
    await until("the worker offers its algorithm", async () => (await (await fetch(`${url}/filters`)).text()).includes('"dream"'));
    return url;
  });
