// Strings by Unicode code point. Some code points take two UTF-16 units, so positions and lengths differ from
// JavaScript's.

/** Whether the unit is a low surrogate. */
const isLowSurrogate = (code: number): boolean => code >= 0xdc_00 && code < 0xe0_00;
const isHighSurrogate = (code: number): boolean => code >= 0xd8_00 && code < 0xdc_00;

export function lengthOf(text: string): number {
  let length = text.length;
  for (let i = 1; i < text.length; i++) {
    if (isLowSurrogate(text.charCodeAt(i)) && isHighSurrogate(text.charCodeAt(i - 1))) length--;
  }
  return length;
}

/** The UTF-16 index of the code point with this index; `undefined` beyond the end. */
export function unitIndexOf(text: string, character: number): number | undefined {
  let position = 0;
  for (let i = 0; i < character; i++) {
    if (position >= text.length) return undefined;
    const isPair =
      isHighSurrogate(text.charCodeAt(position)) &&
      position + 1 < text.length &&
      isLowSurrogate(text.charCodeAt(position + 1));
    position += isPair ? 2 : 1;
  }
  return position;
}

/** Compares by code points, not by UTF-16 units. */
export function compareTexts(one: string, two: string): number {
  if (one === two) return 0;
  const length = Math.min(one.length, two.length);
  for (let i = 0; i < length; i++) {
    const a = one.charCodeAt(i);
    const b = two.charCodeAt(i);
    if (a === b) continue;
    const isHalf = isHighSurrogate(a) || isLowSurrogate(a);
    const isOtherHalf = isHighSurrogate(b) || isLowSurrogate(b);
    return isHalf === isOtherHalf ? a - b : isHalf ? 1 : -1;
  }
  return one.length - two.length;
}
