// A test that needs what an engine's driver cannot give has one of these tags in its title. Chromium runs all tests.

const LACKS = {
  "@bodies": { engines: ["firefox"], reason: "BiDi does not give the body of a request" },
  "@codecs": { engines: ["webkit"], reason: "GStreamer plays the films that are meant to fail" },
  "@devtools": { engines: ["firefox", "webkit"], reason: "it uses Chromium's DevTools protocol" },
  "@tabs": { engines: ["webkit"], reason: "a context has one page" },
};

/** Skips a test that cannot run in this engine, and says why. @param {string} engine @param {import("@playwright/test").TestInfo} test */
export function leaveOutIfLacking(engine, test) {
  const lack = test.tags.map((tag) => LACKS[tag]).find((it) => it?.engines.includes(engine));
  if (!lack) return;
  console.log(`left out in ${engine}, as ${lack.reason}: ${test.title}`);
  test.skip(true, lack.reason);
}
