// Sanitises untrusted text for a terminal: colour codes pass, and other control characters become symbols. Pure.

import { StringDecoder } from 'node:string_decoder';
import { Transform } from 'node:stream';

/** A colour code, or a control character other than a tab or a line break. */
// oxlint-disable-next-line no-control-regex
const CONTROLS = /\u001b\[[\d;:]*m|\r(?!\n)|[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f]/g;
/** The start of a colour code, or a carriage return, whose rest may be in the next chunk. */
// oxlint-disable-next-line no-control-regex
const UNFINISHED = /(?:\u001b(?:\[[\d;:]{0,32})?|\r)$/;
const RESET = '\u001b[0m';

/** Unicode has pictures for the C0 control characters. */
function signOf(control: string): string {
  if (control.length > 1) return control;
  const code = control.charCodeAt(0);
  if (code < 0x20) return String.fromCharCode(0x2400 + code);
  return code === 0x7f ? '\u2421' : `\\x${code.toString(16)}`;
}

export const shownText = (text: string): string => text.replace(CONTROLS, signOf);

/** Sanitises a whole line, and resets its colours at the end. */
export function shownLine(line: string): string {
  const shown = shownText(line);
  return shown.includes('\u001b') ? `${shown}${RESET}` : shown;
}

/** A stream that sanitises text for a terminal. */
export function shownStream(): Transform {
  const decoder = new StringDecoder('utf8');
  let held = '';
  return new Transform({
    transform: (chunk: Buffer, _encoding, done) => {
      const text = held + decoder.write(chunk);
      held = UNFINISHED.exec(text)?.[0] ?? '';
      done(null, shownText(text.slice(0, text.length - held.length)));
    },
    flush: (done) => done(null, shownText(held + decoder.end())),
  });
}

/** Whether the stream is a terminal. */
export const isTerminal = (stream: NodeJS.WritableStream): boolean =>
  'isTTY' in stream && stream.isTTY === true;
