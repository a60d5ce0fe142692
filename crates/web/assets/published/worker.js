// The service worker of a published album. It opens the page without a network, and passes a film's requests on to the page.
// A browser ends a worker whenever it likes, so this one has no key and no state. It is a classic script, and lies beside index.html.

/** TypeScript cannot have the types of a worker and of a page in one project. @type {any} */
const worker = self;
/** @type {string} */
const SCOPE = worker.registration.scope;
/** Milliseconds for which the network is waited for, if the file is kept. */
const NETWORK_PATIENCE = 3000;

/** The web space's file, or else the one that kept.js has stored. @param {Request} request */
async function pageFile(request) {
  const fresh = fetch(request).catch(() => Response.error());
  const name = request.mode === "navigate" ? "index.html" : request.url;
  const kept = await caches.match(name, { cacheName: `${SCOPE} page`, ignoreVary: true }).catch(() => null); // untranslated
  if (!kept) return fresh;
  const answer = await Promise.race([fresh, new Promise((resolve) => setTimeout(resolve, NETWORK_PATIENCE))]);
  // Some hosts redirect index.html to its folder, and a browser opens no stored answer that tells of a redirect.
  return answer?.ok || answer?.type === "opaqueredirect" ? answer : new Response(kept.body, kept);
}

/**
 * Asks all pages, since a player's request may not tell which it is from. Only the one that made the address answers.
 * @type {(address: string, start: number) => Promise<{size: number, bytes: Uint8Array<ArrayBuffer> | null}>}
 */
async function askPages(address, start) {
  const pages = await worker.clients.matchAll();
  return new Promise((resolve) => {
    for (const page of pages) {
      const { port1, port2 } = new MessageChannel();
      port1.onmessage = ({ data }) => resolve(data);
      page.postMessage({ address, start }, [port2]);
    }
  });
}

/** Answers with one piece at most. The player asks for the rest when it needs it. @param {Request} request */
async function filmRange({ url, headers }) {
  const [, first = "0", last] = headers.get("range")?.match(/(\d+)-(\d*)/) ?? [];
  const start = Number(first);
  const { size, bytes } = await askPages(url, start);
  if (!bytes) return new Response(null, { status: 502 });
  if (!bytes.length) return new Response(null, { status: 416, headers: { "content-range": `bytes */${size}` } });
  const body = last ? bytes.subarray(0, Number(last) + 1 - start) : bytes;
  const range = { "content-range": `bytes ${start}-${start + body.length - 1}/${size}`, "content-length": String(body.length) }; // untranslated
  return new Response(body, { status: 206, headers: { ...range, "accept-ranges": "bytes", "content-type": "video/mp4" } });
}

worker.addEventListener("install", () => worker.skipWaiting());
for (const type of ["activate", "message"]) {
  worker.addEventListener(type, (/** @type {{waitUntil(work: unknown): void}} */ event) => event.waitUntil(worker.clients.claim()));
}
worker.addEventListener("fetch", (/** @type {{request: Request, respondWith(answer: Promise<Response>): void}} */ event) => {
  const { request } = event;
  if (request.url.startsWith(`${SCOPE}playing/`)) event.respondWith(filmRange(request));
  else if (request.mode === "navigate" || /\.(js|css|svg)$/.test(request.url)) event.respondWith(pageFile(request));
});
