// The page's icons: outlines on a square of 24 units, as SVG paths.

/** @type {(x: number, y: number, radius: number) => string} */
const circle = (x, y, radius) => `M${x - radius} ${y}a${radius} ${radius} 0 1 0 ${2 * radius} 0a${radius} ${radius} 0 1 0 ${-2 * radius} 0`;
/** @type {(x: number, y: number, width: number, height: number) => string} */
const box = (x, y, width, height) =>
  `M${x + 2} ${y}h${width - 4}q2 0 2 2v${height - 4}q0 2-2 2h${4 - width}q-2 0-2-2v${4 - height}q0-2 2-2z`;

const RING = circle(12, 12, 9);
const SHIELD = "M12 3l7.5 2.8v6.2c0 4.3-3 7.4-7.5 9-4.5-1.6-7.5-4.7-7.5-9V5.8z";
const CLOUD = "M7 18.5a4.3 4.3 0 0 1-.6-8.5 5.8 5.8 0 0 1 11.3-.4 4.5 4.5 0 0 1-.7 8.9z";
const SPEAKER = "M3.5 9.5H7L12 5v14l-5-4.5H3.5z";
const PERSON = `${circle(9.5, 8, 3.5)}M3 20c0-3.6 2.8-5.5 6.5-5.5S16 16.4 16 20`;

/** @type {Record<string, string>} */
export const ICONS = {
  albums: `${box(3.5, 8, 17, 12.5)}M6 5.2h12M8.5 2.6h7`,
  back: "M20 12H4.5M11 5l-7 7 7 7",
  calendar: `${box(4, 5, 16, 15.5)}M4 10h16M8.5 3v4M15.5 3v4`,
  camera: `M3 9q0-2 2-2h2.5L9 4.5h6L16.5 7H19q2 0 2 2v8.5q0 2-2 2H5q-2 0-2-2z${circle(12, 13, 3.5)}`,
  caption: "M4 7h16M4 12h16M4 17h9",
  check: "M5 12.5l4.7 4.7L19 7.5",
  clock: `${RING}M12 7v5l3.3 2`,
  close: "M6 6l12 12M18 6L6 18",
  cloud: CLOUD,
  comment: "M4 6.5q0-2 2-2h12q2 0 2 2v8q0 2-2 2h-7.5L6.5 20v-3.5H6q-2 0-2-2z",
  compare: `${box(3.5, 5, 17, 14)}M12 2.5v19`,
  copy: `${box(8.5, 8.5, 12, 12)}M5.5 15.5q-2 0-2-2v-8q0-2 2-2h8q2 0 2 2`,
  cover: `${box(4.5, 3.5, 15, 17)}M10 3.5V11l2.7-2 2.8 2V3.5`,
  down: "M6 9.5l6 6 6-6",
  download: "M12 4v11M7.5 10.7l4.5 4.5 4.5-4.5M4.5 16.5V18q0 2 2 2h11q2 0 2-2v-1.5",
  edit: `M4 7h8M17 7h3M4 17h3M12 17h8${circle(14.5, 7, 2.5)}${circle(9.5, 17, 2.5)}`,
  eye: `M2.5 12Q6 5.5 12 5.5t9.5 6.5Q18 18.5 12 18.5T2.5 12z${circle(12, 12, 2.8)}`,
  file: "M5.5 5q0-2 2-2h6l5 5v11q0 2-2 2h-9q-2 0-2-2zM13.5 3v5h5",
  filter: circle(12, 8.5, 5) + circle(8, 15, 5) + circle(16, 15, 5),
  fullscreen: "M4 9V4h5M15 4h5v5M20 15v5h-5M9 20H4v-5",
  info: `${RING}M12 11v5.5M12 7.7v.1`,
  invite: `${PERSON}M19 7.5v6M16 10.5h6`,
  key: `${circle(7.5, 15.5, 4)}M10.4 12.6L19.5 3.5M16 7l3 3`,
  keyboard: `${box(2.5, 6, 19, 12)}M6.5 10h.1M10.2 10h.1M13.8 10h.1M17.4 10h.1M8 14.3h8`,
  laptop: "M5 16V7q0-1.5 1.5-1.5h11Q19 5.5 19 7v9zM2.5 19h19",
  leave: "M10 4H6.5q-2 0-2 2v12q0 2 2 2H10M10 12h10.5M16.5 8l4 4-4 4",
  left: "M15 5.5L8.5 12l6.5 6.5",
  link: "M10 14l4-4M11 7l1.7-1.7a4.2 4.2 0 0 1 6 6L17 13M13 17l-1.7 1.7a4.2 4.2 0 0 1-6-6L7 11",
  live: circle(12, 12, 1.8) + circle(12, 12, 5.3) + RING,
  lock: `${box(5, 10.5, 14, 10)}M8 10.5v-3a4 4 0 0 1 8 0v3`,
  members: `${PERSON}M16 4.8a3.5 3.5 0 0 1 0 6.4M18.3 15c1.9.8 3 2.5 3 5`,
  minus: "M5 12h14",
  mirror: "M12 3v2m0 3v2m0 4v2m0 3v2M8.5 7v10H3zM15.5 7v10H21z",
  more: circle(5, 12, 0.9) + circle(12, 12, 0.9) + circle(19, 12, 0.9),
  move: "M3 7q0-2 2-2h4l2 2.5h8q2 0 2 2V17q0 2-2 2H5q-2 0-2-2zM8.5 13.2h7M13 10.7l2.5 2.5-2.5 2.5",
  muted: `${SPEAKER}M16 9.5l5 5M21 9.5l-5 5`,
  offline: `${CLOUD}M4 4l16 17`,
  pause: "M8.5 5v14M15.5 5v14",
  pencil: "M4 20l1-4.5L16 4.5q1.2-1.2 2.4 0l1.1 1.1q1.2 1.2 0 2.4l-11 11zM14 6.5l3.5 3.5",
  person: "M12 4.5a3.7 3.7 0 1 0 0 7.4 3.7 3.7 0 0 0 0-7.4M5 20c0-3.5 3-5.3 7-5.3s7 1.8 7 5.3",
  perspective: "M7 5l11 2l3 12H3z",
  phone: `${box(6.5, 2.5, 11, 19)}M11 18.2h2`,
  photo: `${box(3, 4.5, 18, 15)}M3 16.5l5.5-5.5 4.5 4.5 2.5-2.5 5.5 5${circle(15.8, 9, 1.2)}`,
  place: `M12 21c-4.5-4.5-6.5-8-6.5-11.3a6.5 6.5 0 0 1 13 0c0 3.3-2 6.8-6.5 11.3z${circle(12, 9.7, 2.2)}`,
  play: "M7.5 4.8v14.4L19.5 12z",
  plus: "M12 5v14M5 12h14",
  print: "M7 8V3.5h10V8M7 17H5.5q-2 0-2-2v-5q0-2 2-2h13q2 0 2 2v5q0 2-2 2H17M7 13.5h10v7H7z",
  restore: "M4.2 13.5a8 8 0 1 0 1.6-6.6L4 9M4 4v5h5",
  right: "M9 5.5l6.5 6.5L9 18.5",
  safe: `${SHIELD}M8.8 12l2.3 2.3 4.2-4.5`,
  search: `${circle(10.5, 10.5, 6.5)}M15.5 15.5l5 5`,
  select: `${RING}M8 12.3l2.8 2.8 5.2-5.6`,
  send: "M12 19.5V5M5.5 11L12 4.5l6.5 6.5",
  settings: `M10.2 3h3.6l.5 2.5 2.2 1.3 2.4-.9 1.8 3.1-1.9 1.7v2.6l1.9 1.7-1.8 3.1-2.4-.9-2.2 1.3-.5 2.5h-3.6l-.5-2.5-2.2-1.3-2.4.9L3.3 15l1.9-1.7v-2.6L3.3 9l1.8-3.1 2.4.9 2.2-1.3z${circle(12, 12, 2.8)}`,
  slideshow: `${box(3, 4.5, 18, 15)}M10 8.8v6.4l5.3-3.2z`,
  sort: "M8 19V5M4 9l4-4 4 4M16 5v14M12 15l4 4 4-4",
  sound: `${SPEAKER}M15.5 9a4.3 4.3 0 0 1 0 6M18.3 6.3a8 8 0 0 1 0 11.4`,
  sparkle: "M11 4q1 7 8 8.5-7 1.5-8 8.5-1-7-8-8.5Q10 11 11 4zM19 3v4M17 5h4",
  stack: `${box(3.5, 8, 12.5, 12.5)}M8 4h10q2 0 2 2v10`,
  stage: `${box(3, 4, 18, 12)}M8 20.5l4-4.5 4 4.5`,
  heart: "M12 20l-7.2-7.3a4.7 4.7 0 0 1 6.7-6.6l.5.5.5-.5a4.7 4.7 0 0 1 6.7 6.6z",
  share: "M12 15V3M8 7l4-4 4 4M8 10H5v11h14V10h-3",
  star: "M12 3.3l2.7 5.6 6.1.8-4.5 4.3 1.1 6.1-5.4-3-5.4 3L7.7 14 3.2 9.7l6.1-.8z",
  storage: `${box(3.5, 4, 17, 7)}${box(3.5, 13, 17, 7)}M7.2 7.5h.1M7.2 16.5h.1`,
  tag: "M3.5 5q0-1.5 1.5-1.5h6.5l8.5 8.5q1.2 1.2 0 2.4L14.4 20q-1.2 1.2-2.4 0l-8.5-8.5zM8 8h.1",
  trash: "M4 6.5h16M9 6.5V4h6v2.5M6 6.5l.9 12.2q.1 1.8 2 1.8h6.2q1.9 0 2-1.8L18 6.5M10 10.5v6M14 10.5v6",
  turn: "M19.8 13.5a8 8 0 1 1-1.6-6.6L20 9M20 4v5h-5",
  "turn-left": "M4.2 13.5a8 8 0 1 0 1.6-6.6L4 9M4 4v5h5",
  undo: "M8.5 5L4 9.5 8.5 14M4 9.5h10.5a5 5 0 0 1 0 10H11",
  unsafe: `${SHIELD}M12 8v4.5M12 15.8v.1`,
  upload: "M12 15.5v-11M7.5 8.8L12 4.3l4.5 4.5M4.5 16.5V18q0 2 2 2h11q2 0 2-2v-1.5",
  warning: "M10.7 4.7q1.3-2 2.6 0l7.5 13q1 2.1-1.3 2.1h-15q-2.3 0-1.3-2.1zM12 9.5v4M12 16.6v.1",
};
