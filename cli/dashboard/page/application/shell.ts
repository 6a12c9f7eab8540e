// A shell in a container: xterm.js, connected to the exec WebSocket of the API.

import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import { token } from '../session.ts';
import { colourOf } from './theme.ts';

const PROTOCOL = 'v5.channel.k8s.io';
/** Browsers cannot set headers on a WebSocket, so Kubernetes passes the token as a subprotocol. */
const BEARER_PREFIX = 'base64url.bearer.authorization.k8s.io.';
/** The first byte of each message. */
const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, status: 3, resize: 4 } as const;
const COMMAND = [
  'sh',
  '-c',
  'export TERM=xterm-256color; command -v bash >/dev/null && exec bash; exec sh',
];
/** The API accepts messages of 1 MiB, which a paste may exceed. */
const INPUT_CHUNK_BYTES = 32 * 1024;

export interface Shell {
  /** Sends keys, as if they were typed. */
  readonly type: (keys: string) => void;
  readonly close: () => void;
}

export interface ShellTarget {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

/**
 * xterm.js writes `<style>` elements and `style` attributes, which the Content Security Policy blocks, and it does not
 * use its option `documentOverride` for all of them. So while a terminal is open, `createElement` turns them into calls
 * of the CSS object model, which the policy allows. Returns a function that undoes this.
 */
function avoidInlineStyles(): () => void {
  const before = [...document.adoptedStyleSheets];
  const create = document.createElement.bind(document);
  const createElement = (tag: string): HTMLElement => {
    const element = create(tag === 'style' ? 'template' : tag);
    if (tag === 'style') {
      const sheet = new CSSStyleSheet();
      document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
      const set = (css: string): void => sheet.replaceSync(css);
      Object.defineProperty(element, 'textContent', { set });
    } else if (tag === 'span') {
      element.setAttribute = (name, value) => {
        if (name === 'style') element.style.cssText = value;
        else Element.prototype.setAttribute.call(element, name, value);
      };
    }
    return element;
  };
  Object.assign(document, { createElement });
  return () => {
    Reflect.deleteProperty(document, 'createElement');
    document.adoptedStyleSheets = before;
  };
}

function openSocket({ namespace, pod, container }: ShellTarget): WebSocket {
  const query = new URLSearchParams({ container, stdin: 'true', stdout: 'true', tty: 'true' });
  query.set('skein-zones', 'spread');
  for (const word of COMMAND) query.append('command', word);
  const path = `/api/v1/namespaces/${namespace}/pods/${pod}/exec?${query.toString()}`;
  const encoded = btoa(token.value).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  const protocols = token.value === '' ? [PROTOCOL] : [PROTOCOL, BEARER_PREFIX + encoded];
  const socket = new WebSocket(location.origin.replace(/^http/, 'ws') + path, protocols);
  socket.binaryType = 'arraybuffer';
  return socket;
}

/** Why the shell has ended, from the Status that the API sends last. */
function endText(bytes: Uint8Array): string {
  const { status, message } = JSON.parse(new TextDecoder().decode(bytes)) as Record<string, string>;
  return status === 'Success' ? 'The shell has exited.' : `The shell has ended: ${message}`;
}

/** Shows a terminal in `box`. `onEnd` gets a sentence when the session ends, unless `close` has ended it. */
export function openShell(
  box: HTMLElement,
  target: ShellTarget,
  onEnd: (why: string) => void,
): Shell {
  const restoreDocument = avoidInlineStyles();
  const terminal = new Terminal({
    fontFamily: getComputedStyle(box).fontFamily,
    fontSize: 13,
    lineHeight: 1.2,
    scrollback: 5_000,
    minimumContrastRatio: 4.5,
    theme: { background: colourOf(box, 'terminal'), foreground: colourOf(box, 'terminal-ink') },
    // A program's output stays text: links in it are not followed.
    linkHandler: { activate: () => undefined },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(box);
  // Shift+Tab leaves the terminal, which would otherwise trap the keyboard.
  terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => !(key === 'Tab' && shiftKey));
  const sizes = new ResizeObserver(() => fit.fit());
  sizes.observe(box);

  const socket = openSocket(target);
  const send = (channel: number, text: string): void => {
    const bytes = new TextEncoder().encode(text);
    for (
      let at = 0;
      at < bytes.length && socket.readyState === WebSocket.OPEN;
      at += INPUT_CHUNK_BYTES
    ) {
      socket.send(Uint8Array.of(channel, ...bytes.subarray(at, at + INPUT_CHUNK_BYTES)));
    }
  };
  const sendSize = (): void =>
    send(CHANNEL.resize, JSON.stringify({ Width: terminal.cols, Height: terminal.rows }));
  terminal.onData((keys) => send(CHANNEL.stdin, keys));
  terminal.onResize(sendSize);

  let why =
    'No shell could be started. The container may have stopped, or its image may have no `sh`.';
  const closed = new AbortController();
  const { signal } = closed;
  const onOpen = (): void => {
    why = 'The connection was lost.';
    sendSize();
    terminal.focus();
  };
  const onMessage = ({ data }: MessageEvent<ArrayBuffer>): void => {
    const bytes = new Uint8Array(data);
    if (bytes[0] !== CHANNEL.status) terminal.write(bytes.subarray(1));
    else if (bytes.length > 1) why = endText(bytes.subarray(1));
  };
  socket.addEventListener('open', onOpen, { signal });
  socket.addEventListener('message', onMessage, { signal });
  socket.addEventListener('close', () => onEnd(why), { signal });
  return {
    type: (keys) => {
      terminal.input(keys);
      terminal.focus();
    },
    close: () => {
      closed.abort();
      socket.close();
      sizes.disconnect();
      terminal.dispose();
      restoreDocument();
    },
  };
}
