// A line of 20 Mbit/s and 60 ms, for benchmarks.
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

export const BYTES_PER_MS = 20e6 / 8 / 1000;
const ROUND_TRIP_MS = 60;
/** The round trips that TCP and TLS 1.3 take before a first request. */
const HANDSHAKE_MS = 2 * ROUND_TRIP_MS;

/** One direction of the line, which all connections share. Returns a function that passes a socket's bytes on. */
function direction() {
  let freeAt = 0;
  return (source, sink) => {
    let sent = Promise.resolve();
    source.on("data", (bytes) => {
      freeAt = Math.max(freeAt, performance.now()) + bytes.length / BYTES_PER_MS;
      sent = Promise.all([sent, sleep(freeAt + ROUND_TRIP_MS / 2 - performance.now())]).then(() => sink.write(bytes));
    });
    source.on("close", () => sent.then(() => sink.end()));
  };
}

/** A relay, since a browser's own throttling leaves out its service worker. @param {number} port @returns {Promise<number>} its port */
export async function slowLineTo(port) {
  const [up, down] = [direction(), direction()];
  const relay = createServer({ noDelay: true }, async (browser) => {
    const host = connect({ port, host: "127.0.0.1", noDelay: true });
    for (const socket of [browser, host]) socket.on("error", () => socket.destroy());
    await sleep(HANDSHAKE_MS);
    up(browser, host);
    down(host, browser);
  });
  await once(relay.listen(0, "127.0.0.1").unref(), "listening");
  return relay.address().port;
}
