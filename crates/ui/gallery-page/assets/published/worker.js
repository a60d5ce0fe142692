// The service worker of a published album. It opens the page without a network, and passes the requests for a film or a ZIP
// archive on to the page.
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

/** The film from a byte to its end. @param {string} address @param {number} start */
function restOf(address, start) {
  return new ReadableStream({
    async pull(stream) {
      const { bytes } = await askPages(address, start);
      if (!bytes) return stream.error();
      start += bytes.length;
      return bytes.length ? stream.enqueue(bytes) : stream.close();
    },
  });
}

/** Answers with one piece at most. The player asks for the rest when it needs it. @param {Request} request */
async function filmRange({ url, headers }) {
  const [range, first = "0", last] = headers.get("range")?.match(/(\d+)-(\d*)/) ?? [];
  const start = Number(first);
  const { size, bytes } = await askPages(url, start);
  if (!bytes) return new Response(null, { status: 502 });
  if (!bytes.length) return new Response(null, { status: 416, headers: { "content-range": `bytes */${size}` } });
  // WebKit's player on Linux takes the end of an answer for the end of the film. It alone sends this header.
  const needsAll = !range || (!last && headers.has("icy-metadata"));
  const end = needsAll ? size : Math.min(start + bytes.length, last ? Number(last) + 1 : size);
  const about = { "accept-ranges": "bytes", "content-type": "video/mp4", "content-length": String(end - start) };
  return new Response(needsAll ? restOf(url, start) : bytes.subarray(0, end - start), {
    status: range ? 206 : 200,
    headers: range ? { ...about, "content-range": `bytes ${start}-${end - 1}/${size}` } : about, // untranslated
  });
}

/** The album as one file, which the page makes while the browser saves it. @param {Request} request */
function archive({ url }) {
  const query = new URL(url).searchParams;
  const body = new ReadableStream({
    async pull(stream) {
      const { bytes } = await askPages(url, 0);
      if (!bytes) return stream.error();
      return bytes.length ? stream.enqueue(bytes) : stream.close();
    },
    async cancel() {
      for (const page of await worker.clients.matchAll()) page.postMessage({ address: url, isCancelled: true });
    },
  });

  // The apostrophe and brackets have a meaning in this header, and `encodeURIComponent` leaves them.
  const name = encodeURIComponent(query.get("name") ?? "").replace(/['()]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
  const headers = {
    "content-type": "application/zip",
    "content-length": query.get("size") ?? "",
    "content-disposition": `attachment; filename*=UTF-8''${name}`, // untranslated
  };
  return new Response(body, { headers });
}

worker.addEventListener("install", (/** @type {any} */ event) => {
  worker.skipWaiting();
  // Answers go past this worker: Chromium keeps a copy of each body that it shows to it.
  event.addRoutes?.({ condition: { requestMethod: "PUT" }, source: "network" }).catch(() => {});
});
for (const type of ["activate", "message"]) {
  worker.addEventListener(type, (/** @type {{waitUntil(work: unknown): void}} */ event) => event.waitUntil(worker.clients.claim()));
}
worker.addEventListener("fetch", (/** @type {{request: Request, respondWith(answer: Response | Promise<Response>): void}} */ event) => {
  const { request } = event;
  if (request.url.startsWith(`${SCOPE}playing/`)) event.respondWith(filmRange(request));
  else if (request.url.startsWith(`${SCOPE}saving/`)) event.respondWith(archive(request));
  else if (request.mode === "navigate" || /\.(js|css|svg)$/.test(request.url)) event.respondWith(pageFile(request));
});
