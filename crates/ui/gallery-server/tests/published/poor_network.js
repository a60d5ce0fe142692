// A proxy before a web space that drops, stalls and refuses the requests that a test picks.
import { once } from "node:events";
import { createServer, request as send } from "node:http";

/** Amazon's answer after 20 silent seconds has this code. */
const TIMEOUT = "<Error><Code>RequestTimeout</Code></Error>";

/**
 * `faultFor` gets each request, and returns nothing to let it pass, a status to refuse it with, or:
 *
 *   drop     the connection breaks before the web space has the request
 *   lose     the web space carries it out, and the connection breaks before the answer
 *   stall    nothing more happens
 *
 * @param {string} target The web space's origin.
 */
export async function poorNetwork(target) {
  const proxy = { faultFor: () => null, stalled: 0 };

  const server = createServer((request, response) => {
    const fault = proxy.faultFor(request);

    // A browser repeats by itself what breaks on a connection that it has used before, and the page would not notice.
    response.shouldKeepAlive = false;

    if (fault === "drop") return request.socket.destroy();
    if (fault === "stall") return request.resume().on("end", () => proxy.stalled++);
    if (typeof fault === "number") return request.resume().on("end", () => response.writeHead(fault).end(fault === 400 ? TIMEOUT : ""));

    const onward = send(target + request.url, { method: request.method, headers: { ...request.headers, connection: "keep-alive" }, agent: false }, (answer) => {
      if (fault === "lose") return answer.resume().on("end", () => request.socket.destroy());
      answer.pipe(response.writeHead(answer.statusCode, { ...answer.headers, connection: "close" }));
    });
    // A web space may hang up after a refusal, which still has to be passed on.
    onward.on("error", () => response.headersSent || request.socket.destroy());
    request.pipe(onward);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");

  return Object.assign(proxy, { origin: `http://127.0.0.1:${server.address().port}`, stop: () => server.close().closeAllConnections() });
}
