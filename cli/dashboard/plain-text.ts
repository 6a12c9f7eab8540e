// Sanitises text from programs and users for the page: colour codes are removed, other control characters become
// symbols.

/** A control character, with the rest of an ANSI colour code if it starts one. */
const CONTROLS = /\p{Cc}(\[[0-9;]*m)?/gu;
/** Bidirectional control characters, which change the direction of the following text. */
const TURNS = /[\u200E\u200F\u202A-\u202E\u2066-\u2069]/g;

const ESCAPE = '\u001B';
const DELETE = '\u007F';
const UNKNOWN = '\uFFFD';
/** The start of Unicode's Control Pictures, which are in the same order as the control characters. */
const SIGNS = 0x2400;

function signOf(control: string): string {
  if (control === '\n' || control === '\t') return control;
  if (control === DELETE) return '␡';
  return control < ' ' ? String.fromCodePoint(SIGNS + control.charCodeAt(0)) : UNKNOWN;
}

/** Removes colour codes and shows other control characters as symbols. Line breaks and tabs stay. */
export const plainText = (text: string): string =>
  text
    .replace(CONTROLS, (all, colour: string = '') =>
      colour !== '' && all.startsWith(ESCAPE) ? '' : signOf(all[0]!) + colour,
    )
    .replace(TURNS, UNKNOWN);
