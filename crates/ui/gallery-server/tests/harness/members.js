// The people of the tests: each has a home, and a node that runs as `calotype up`.
import { execFile, spawn } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";

import { inWorld, once, until } from "./world.js";

export const PASSWORD = "a password of tests";
export const PROGRAM = resolve(process.env.CALOTYPE ?? fileURLToPath(new URL("../../../../../target/debug/calotype", import.meta.url)));

/** @returns {NodeJS.ProcessEnv} one in which the program finds nothing of the user's own */
export function environment() {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(CALOTYPE_(HOME|CENTRAL|DEVICE_NAME|MODEL_CACHE)|DISPLAY|WAYLAND_DISPLAY)$/.test(name));
  const user = inWorld("user");
  const folders = { HOME: user, XDG_CONFIG_HOME: user, XDG_DATA_HOME: user, XDG_CACHE_HOME: user, XDG_RUNTIME_DIR: inWorld("run") };
  const system = { CALOTYPE_NO_DESKTOP: "1", CALOTYPE_NO_PORT_MAPPING: "1", CALOTYPE_TEST_SYSTEM: inWorld("system") };
  return { ...Object.fromEntries(inherited), ...folders, ...system, CALOTYPE_CENTRAL_DIR: inWorld("central"), CALOTYPE_TEST_CHEAP_PASSWORDS: "1", TZ: "UTC" };
}

/**
 * @param {string} file
 * @returns {string} its text, which is empty while there is no such file
 */
const textOf = (file) => (existsSync(file) ? readFileSync(file, "utf8") : "");

/**
 * @param {string} label
 * @returns {number | null} the id of that process of the world, if it runs
 */
function running(label) {
  const pid = Number(textOf(inWorld("pids", label)));
  // A process whose parent is gone may stay a zombie (Z).
  try {
    return pid && !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, "utf8")) ? pid : null;
  } catch {
    return null;
  }
}

/**
 * Starts the program, and waits for the first JSON that it writes.
 * @param {string} label
 * @param {string[]} words
 * @param {"ready file" | "stdout"} answersIn
 * @param {NodeJS.ProcessEnv} [variables]
 * @param {string} [program]
 * @returns {Promise<any>}
 */
export async function launch(label, words, answersIn, variables, program = PROGRAM) {
  const [ready, out, log] = ["ready", "out", "log"].map((ending) => inWorld(`${label}.${ending}`));
  rmSync(ready, { force: true });
  const files = [openSync(out, "w"), openSync(log, "a")];
  const flags = answersIn === "stdout" ? ["--json"] : ["--ready-file", ready];
  const child = spawn(program, [...words, ...flags], { env: { ...environment(), ...variables }, stdio: ["ignore", ...files] });
  files.forEach((file) => closeSync(file));
  child.unref();
  writeFileSync(inWorld("pids", label), String(child.pid));
  return until(`${label} has started`, () => {
    const hasEnded = !running(label);
    const text = textOf(answersIn === "stdout" ? out : ready);
    if (/\}\s*$/.test(text)) return JSON.parse(text.split("\n")[0]);
    if (hasEnded) throw new Error(`${label} ended at its start: ${textOf(log)}`);
  });
}

/**
 * @param {string} label
 * @param {NodeJS.Signals} signal
 */
async function end(label, signal) {
  const pid = running(label);
  if (pid) process.kill(pid, signal);
  await until(`${label} has ended`, () => !running(label));
  rmSync(inWorld("pids", label), { force: true });
}

/** Ends all processes of the world. */
export async function endAll() {
  await Promise.all(readdirSync(inWorld("pids")).map((label) => end(label, "SIGKILL")));
}

export class Member {
  /**
   * @param {string} name of the home, and of the account if there is one
   * @param {string} central its address
   */
  constructor(name, central) {
    this.name = name;
    this.home = inWorld("homes", name);
    /** The flags that make the program this member's. */
    this.flags = ["--home", this.home, "--central", central, "--device-name", "laptop", "--no-input"];
    /** What the program has in its environment besides. */
    this.variables = {};
  }

  /** Its variables, and the one by which each member stands for a computer of their own. */
  get ownVariables() {
    return { CALOTYPE_COMPUTER: this.name, ...this.variables };
  }

  /**
   * A home in which nothing has happened yet. No node runs in it.
   * @param {string} name
   * @returns {Promise<Member>}
   */
  static async withoutAccount(name) {
    const words = ["central", "--listen", "127.0.0.1:0", "--no-mdns", "--data", inWorld("central")];
    const { address } = await once("central", () => launch("central", words, "ready file"));
    return new Member(name, address);
  }

  /**
   * A member whose node runs. The account is made when the name is first asked for.
   * @param {string} name
   * @returns {Promise<Member>}
   */
  static async named(name) {
    const member = await Member.withoutAccount(name);
    await once(`account-${name}`, () => member.start("--register", "--user", name, "--password-file", inWorld("password")));
    await member.start();
    // So that the page does not ask for the recovery words.
    mkdirSync(resolve(member.home, "gallery"), { recursive: true, mode: 0o700 });
    writeFileSync(resolve(member.home, "gallery/words-kept"), "");
    return member;
  }

  /**
   * Runs a command of the shell, which may fail.
   * @param {...string} words
   * @returns {Promise<{code: number, reply: any}>} its exit code, and the last line that it printed with `--json`
   */
  attempt(...words) {
    return new Promise((done, fail) => {
      const options = { env: { ...environment(), ...this.ownVariables }, maxBuffer: 1 << 28 };
      const child = execFile(PROGRAM, [...this.flags, "--json", ...words.map(String)], options, (error, out, log) => {
        try {
          done({ code: error?.code ?? 0, reply: JSON.parse(out.trim().split("\n").at(-1)) });
        } catch {
          fail(new Error(`${this.name}: ${words.join(" ")} printed no JSON: ${error} ${out} ${log}`));
        }
      });
      child.stdin.end();
    });
  }

  /**
   * Runs a command of the shell, which has to work.
   * @param {...string} words
   * @returns {Promise<any>} what it printed with `--json`
   */
  async run(...words) {
    const { code, reply } = await this.attempt(...words);
    if (code !== 0) throw new Error(`${this.name}: ${words.join(" ")} ended with ${code}: ${JSON.stringify(reply)}`);
    return reply;
  }

  /**
   * Starts the node, unless it runs.
   * @param {...string} flags of `up`
   */
  async start(...flags) {
    if (!running(this.name)) await launch(this.name, [...this.flags, "up", ...flags], "ready file", this.ownVariables);
  }

  /**
   * Ends the node, and first any `gallery`, which would take over from it.
   * @param {NodeJS.Signals} signal
   */
  async stop(signal = "SIGTERM") {
    const galleries = readdirSync(inWorld("pids")).filter((label) => label.startsWith(`${this.name}.gallery`));
    await Promise.all(galleries.map((label) => end(label, signal)));
    await end(this.name, signal);
  }

  /**
   * Runs `calotype gallery`, until `stop` if it does not end by itself.
   * @param {...string} flags
   * @returns {Promise<any>} what it printed: `url` is a link that pairs one browser
   */
  async gallery(...flags) {
    const label = `${this.name}.gallery${readdirSync(inWorld()).filter((name) => name.endsWith(".out")).length}`;
    const reply = await launch(label, [...this.flags, "gallery", ...flags], "stdout", this.ownVariables);
    if (reply.error) throw new Error(`${this.name}: gallery: ${JSON.stringify(reply)}`);
    return reply;
  }
}
