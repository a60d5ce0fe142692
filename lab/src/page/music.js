// Songs on the page: uploading, progress, and playing and mixing their stems: vocals, drums, bass and the rest.

import { askForRefresh, byId, eventHandler, loginHeaders, makeElement, refusalText, reportError, requestButton, sendRequest, statusLine } from './common.js';
import { guardUpload } from './uploads.js';

const STEMS = ['vocals', 'drums', 'bass', 'other'];
const RATE = 44100;
// Size of a WAV file's header, in bytes.
const WAV_HEADER_BYTES = 44;
// Size of a left and a right sample together, in bytes.
const FRAME_BYTES = 4;
// Sound is loaded in pieces, which are numbered from 0. Each is this many seconds long.
const PIECE_SECONDS = 6;
// How many seconds ahead of the listener sound is loaded.
const AHEAD_SECONDS = 9;
// The loudest that a slider can make a stem, in percent.
const PERCENT_MAX = 150;
// How much of the start of a WebM file is searched for its list of tracks, in bytes.
const WEBM_HEAD_BYTES = 65536;

/**
 * A WebM can be a film or a song, and its name does not tell. The names of the codecs in its list of tracks do.
 * @param {File} file
 */
export async function isSong(file) {
  if (!/\.webm$/i.test(file.name)) return file.type.startsWith('audio/') || /\.(mp3|flac|wav|og[ga]|opus|weba|mka|m4a|aac|aiff?)$/i.test(file.name);

  const head = await file.slice(0, WEBM_HEAD_BYTES).text().catch(() => '');
  return /A_(OPUS|VORBIS)/.test(head) && !/V_(VP[89]|AV1|MPEG)/.test(head);
}

const formatTime = seconds => `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, '0')}`;

// Uploads a song, shows the progress, and has the song taken apart.
export async function uploadSong(file) {
  const bar = makeElement('progress', { ariaLabel: 'Progress', max: 100, value: 0 });
  const line = makeElement('p', { textContent: 'uploading' });
  const head = makeElement('div', { className: 'head' }, makeElement('h2', { textContent: file.name }), line);
  const item = makeElement('li', {}, head, bar);
  byId('uploads').prepend(item);
  try {
    const song = await guardUpload(sendFile(file, fraction => {
      bar.value = 100 * fraction;
      line.textContent = `uploading ${Math.floor(100 * fraction)} %`;
    }));
    await sendRequest(`music/${song.music_id}`, { method: 'POST' });
    item.remove();
  } catch (error) {
    // The row stays until it is dismissed.
    line.textContent = 'not taken';
    head.append(makeElement('button', { textContent: 'Dismiss', onclick: () => item.remove() }));
    bar.replaceWith(makeElement('p', { className: 'bad', textContent: error.message }));
  }
  askForRefresh();
}

// Uploads a file, and calls `showProgress` with the fraction that is sent. It uses XMLHttpRequest, as `fetch` does not tell the progress
// of an upload.
function sendFile(file, showProgress) {
  return new Promise((done, failed) => {
    const request = new XMLHttpRequest();
    request.open('POST', `music?name=${encodeURIComponent(file.name)}`);
    for (const [name, value] of Object.entries(loginHeaders())) request.setRequestHeader(name, value);
    request.setRequestHeader('Content-Type', 'application/octet-stream');
    request.responseType = 'json';
    request.upload.addEventListener('progress', event => showProgress(event.loaded / (event.total || 1)));
    request.addEventListener('load', () => {
      if (request.status === 200) done(request.response);
      else failed(new Error(refusalText(request.status, request.response)));
    });
    request.addEventListener('error', () => failed(new Error('the service refused the file or does not answer')));
    request.send(file);
  });
}

// Shows the current state of all songs. Returns whether any is being worked on.
export async function refreshSongs() {
  const songs = await (await sendRequest('music?progress=true')).json();
  const list = byId('songs');
  const oldItems = new Map([...list.children].map(item => [item.dataset.id, item]));
  const items = songs.map(song => {
    const item = oldItems.get(String(song.music_id)) ?? makeElement('li');
    const state = JSON.stringify(song);
    if (item.dataset.state !== state) drawSong(item, song);
    item.dataset.state = state;
    item.dataset.id = song.music_id;
    return item;
  });
  for (const item of oldItems.values()) if (!items.includes(item)) item.player?.stop();
  if (items.some((item, index) => list.children[index] !== item) || items.length !== list.children.length) list.replaceChildren(...items);
  return songs.some(song => song.status === 'running');
}

function describeState(song) {
  switch (song.status) {
    case 'new': return 'uploaded';
    case 'running': return song.blocks ? `${song.progress} % · ${song.blocks_done} of ${song.blocks} blocks done` : 'reading the file';
    case 'done': return formatTime(song.seconds);
    case 'failed': return 'failed';
    default: return 'cancelled';
  }
}

function drawSong(item, song) {
  const button = (text, method, query = '', question = '') => requestButton(text, method, `music/${song.music_id}${query}`, question);
  const about = statusLine(song, [song.band, describeState(song)]);
  const head = makeElement('div', { className: 'head' }, makeElement('h2', { textContent: song.name || 'untitled song' }), makeElement('p', { textContent: about }));
  const parts = [head];
  if (song.status === 'running') {
    head.append(button('Cancel', 'DELETE'));
    parts.push(makeElement('progress', { ariaLabel: 'Progress', max: 100, value: song.progress }));
  } else {
    if (song.status !== 'done') head.append(button(song.status === 'new' ? 'Take apart' : 'Try again', 'POST'));
    head.append(button('Remove', 'DELETE', '?forget=true', `Remove “${song.name || 'untitled song'}” with its parts?`));
  }
  if (song.error) parts.push(makeElement('p', { className: song.status === 'failed' ? 'bad' : '', textContent: song.error }));
  item.player?.stop();
  item.player = song.status === 'done' ? new Player(song) : null;
  if (item.player) parts.push(item.player.view);
  item.replaceChildren(...parts);
}

// Plays all stems at once, each as loud as its slider says. The sound is loaded in pieces, so a song of hours takes no more memory than a short one. All pieces
// are started by the same clock, so the stems stay together.
class Player {
  constructor(song) {
    this.song = song;
    this.playing = false;
    // The position in the song, in seconds. While it plays, this is where it was when the audio clock showed `clockStart`.
    this.position = this.clockStart = 0;
    // The pieces that are loading or scheduled, by stem and number.
    this.pieces = new Map();
    this.percents = { vocals: 0, drums: 100, bass: 100, other: 0, ...this.storedPercents() };
    // The stem that is heard alone, if any.
    this.solo = null;
    this.view = this.draw();
    this.applyMix();
  }

  // The sliders are stored in the browser, so that a reload shows the same mix.
  storageKey() {
    return `mix of song ${this.song.music_id}`;
  }

  storedPercents() {
    return JSON.parse(localStorage.getItem(this.storageKey()) ?? '{}');
  }

  draw() {
    const path = (stem, kind) => `music/${this.song.music_id}/${stem}.${kind}`;
    const title = [this.song.band, this.song.name].filter(Boolean).join(' - ');
    this.button = makeElement('button', { className: 'main play', textContent: 'Play' });
    this.button.addEventListener('click', eventHandler(() => (this.playing ? this.stop() : this.play())));
    this.seek = makeElement('input', { type: 'range', max: this.song.seconds, step: 0.1, value: 0, ariaLabel: 'Position in the song' });
    this.seek.addEventListener('input', eventHandler(() => this.jump(Number(this.seek.value))));
    this.time = makeElement('output', { textContent: `0:00 / ${formatTime(this.song.seconds)}` });
    this.soloButtons = {};
    const lines = STEMS.map(stem => {
      const slider = makeElement('input', { type: 'range', max: PERCENT_MAX, value: this.percents[stem], ariaLabel: `${stem}, percent` });
      const percentText = makeElement('output', { textContent: `${this.percents[stem]} %` });
      slider.addEventListener('input', () => {
        this.percents[stem] = Number(slider.value);
        percentText.textContent = `${slider.value} %`;
        localStorage.setItem(this.storageKey(), JSON.stringify(this.percents));
        this.applyMix();
      });
      const solo = (this.soloButtons[stem] = makeElement('button', { textContent: 'Only this', ariaPressed: 'false' }));
      solo.addEventListener('click', eventHandler(async () => {
        this.solo = this.solo === stem ? null : stem;
        this.applyMix();
        if (this.solo && !this.playing) await this.play();
      }));
      const links = ['wav', 'flac'].map(kind =>
        makeElement('a', { href: path(stem, kind), download: `${title} (${stem}).${kind}`, textContent: kind.toUpperCase(), title: `Download ${stem}` }));
      return makeElement('div', { className: 'part' }, makeElement('span', { textContent: stem }), slider, percentText, solo, makeElement('span', { className: 'links' }, ...links));
    });
    this.mix = makeElement('a', { download: `${title} (mix).wav`, textContent: 'Download this mix' });
    const withoutVocals = makeElement('a', {
      href: `${path('mix', 'flac')}?drums=100&bass=100&other=100`,
      download: `${title} (mix).flac`,
      textContent: 'Without vocals',
    });
    return makeElement('div', { className: 'player' }, makeElement('div', { className: 'where' }, this.button, this.seek, this.time), ...lines, this.mix, withoutVocals);
  }

  // How loud a stem is heard now, in percent.
  percentOf(stem) {
    return this.solo ? (this.solo === stem ? 100 : 0) : this.percents[stem];
  }

  // Applies the sliders and “Only this” to the sound and to the link for the mix.
  applyMix() {
    const query = STEMS.filter(stem => this.percentOf(stem)).map(stem => `${stem}=${this.percentOf(stem)}`).join('&');
    this.mix.href = `music/${this.song.music_id}/mix.wav?${query || 'drums=0'}`;
    for (const stem of STEMS) {
      this.soloButtons[stem].ariaPressed = String(this.solo === stem);
      this.gains?.[stem].gain.setTargetAtTime(this.percentOf(stem) / 100, this.context.currentTime, 0.01);
    }
    if (this.playing) this.schedulePieces();
  }

  // How loud it is at this moment, from 0 to 1.
  level() {
    const samples = new Float32Array(this.meter.fftSize);
    this.meter.getFloatTimeDomainData(samples);
    return Math.max(...samples.map(Math.abs));
  }

  // The position in the song at this moment, in seconds.
  currentPosition() {
    return this.playing ? Math.max(this.position, this.position + this.context.currentTime - this.clockStart) : this.position;
  }

  async play() {
    for (const other of byId('songs').children) if (other.player !== this) other.player?.stop();
    if (!this.context) {
      this.context = new AudioContext({ sampleRate: RATE });
      this.meter = new AnalyserNode(this.context);
      this.meter.connect(this.context.destination);
      this.gains = Object.fromEntries(STEMS.map(stem => {
        const gain = new GainNode(this.context, { gain: this.percentOf(stem) / 100 });
        gain.connect(this.meter);
        return [stem, gain];
      }));
    }
    await this.context.resume();
    if (this.position >= this.song.seconds - 0.1) this.position = 0;
    this.startHere();
  }

  // Plays from the current position on.
  startHere() {
    this.playing = true;
    this.button.textContent = 'Pause';
    // Leave some time for the first piece to load.
    this.clockStart = this.context.currentTime + 0.15;
    this.schedulePieces();
    this.timer ??= setInterval(() => this.showPosition(), 100);
  }

  showPosition() {
    const now = this.currentPosition();
    this.seek.value = now;
    this.time.textContent = `${formatTime(now)} / ${formatTime(this.song.seconds)}`;
    this.view.style.setProperty('--level', this.level());
    if (now >= this.song.seconds) this.stop();
    else this.schedulePieces();
  }

  // Loads and schedules all pieces that will be heard soon and are not scheduled yet.
  schedulePieces() {
    const now = this.currentPosition();
    const end = Math.min(now + AHEAD_SECONDS, this.song.seconds);
    for (let number = Math.floor(now / PIECE_SECONDS); number * PIECE_SECONDS < end; number++) {
      for (const stem of STEMS) {
        const key = `${stem} ${number}`;
        if (!this.percentOf(stem) || this.pieces.has(key)) continue;
        const piece = { source: null };
        this.pieces.set(key, piece);
        this.startPiece(stem, number, piece).catch(error => {
          this.stop();
          reportError(error);
        });
      }
    }
  }

  async startPiece(stem, number, piece) {
    const first = WAV_HEADER_BYTES + number * PIECE_SECONDS * RATE * FRAME_BYTES;
    const headers = { Range: `bytes=${first}-${first + PIECE_SECONDS * RATE * FRAME_BYTES - 1}` };
    const bytes = await (await sendRequest(`music/${this.song.music_id}/${stem}.wav`, { headers })).arrayBuffer();
    // The user has stopped, or moved to another position, while this was loading.
    if (![...this.pieces.values()].includes(piece) || bytes.byteLength < FRAME_BYTES) return;
    const samples = new Int16Array(bytes);
    const buffer = new AudioBuffer({ numberOfChannels: 2, length: samples.length / 2, sampleRate: RATE });
    for (const side of [0, 1]) {
      const channel = buffer.getChannelData(side);
      for (let frame = 0; frame < channel.length; frame++) channel[frame] = samples[2 * frame + side] / 32768;
    }
    const when = this.clockStart + number * PIECE_SECONDS - this.position;
    // If the piece should be playing already, start in its middle.
    const late = Math.max(0, this.context.currentTime - when);
    piece.source = new AudioBufferSourceNode(this.context, { buffer });
    piece.source.connect(this.gains[stem]);
    piece.source.addEventListener('ended', () => (piece.source = null));
    if (late < buffer.duration) piece.source.start(when + late, late);
  }

  // Stops the sound, also that of pieces that are still loading.
  silence() {
    for (const { source } of this.pieces.values()) source?.disconnect();
    this.pieces.clear();
  }

  jump(position) {
    this.silence();
    this.position = position;
    if (this.playing) this.startHere();
    else this.time.textContent = `${formatTime(position)} / ${formatTime(this.song.seconds)}`;
  }

  stop() {
    if (!this.playing) return;
    this.position = Math.min(this.currentPosition(), this.song.seconds);
    this.playing = false;
    clearInterval(this.timer);
    this.timer = null;
    this.silence();
    this.view.style.setProperty('--level', 0);
    this.button.textContent = 'Play';
  }
}
