// Protobuf messages that are single values in JSON: times, quantities, numbers or names, raw JSON, lists of texts.

import { Reader } from 'protobufjs/minimal.js';
import type { Backward } from './backward-writer.ts';
import { putDelimited, putNumber, putTag, putText, VARINT } from './backward-writer.ts';

/** The last second of the year 9999: RFC 3339 covers only the years 0 to 9999. */
const LAST_SECOND = 253_402_300_799;
const FIRST_SECOND = -62_167_219_200;

const UTF8 = new TextDecoder('utf-8', { fatal: true });

/** Decodes a value; undefined when it was not set. Throws for invalid bytes. */
export function readSpecial(
  type: string,
  bytes: Uint8Array,
  onJson: (text: string) => void,
): unknown {
  switch (type) {
    case 'time':
      return bytes.length === 0 ? undefined : timeOf(bytes, false);
    case 'microtime':
      return bytes.length === 0 ? undefined : timeOf(bytes, true);
    case 'quantity':
      return quantityOf(bytes);
    case 'int-or-string':
      return intOrString(bytes);
    case 'strings':
      return fieldsOf(bytes).flatMap(([number, value]) => (number === 1 ? [textOf(value)] : []));
    default:
      return rawJson(bytes, onJson);
  }
}

/** The fields of a small message by number: numbers and bytes. */
function fieldsOf(bytes: Uint8Array): (readonly [number, number | Uint8Array])[] {
  const fields: (readonly [number, number | Uint8Array])[] = [];
  const reader = Reader.create(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    const number = tag >>> 3;
    if ((tag & 7) === 0) fields.push([number, Number(reader.int64())]);
    else if ((tag & 7) === 2) fields.push([number, reader.bytes()]);
    else reader.skipType(tag & 7, 0, number);
  }
  return fields;
}

const textOf = (value: number | Uint8Array): string => {
  if (typeof value === 'number') throw new Error('expected a string, found a number');
  return UTF8.decode(value);
};

const numberOf = (value: number | Uint8Array | undefined): number => {
  if (typeof value === 'object') throw new Error('expected a number, found a string');
  return value ?? 0;
};

/** Formats a time, with seconds or microseconds. */
function timeOf(bytes: Uint8Array, micro: boolean): string {
  const fields = new Map(fieldsOf(bytes));
  const seconds = numberOf(fields.get(1));
  const nanos = numberOf(fields.get(2));
  const isTime = seconds >= FIRST_SECOND && seconds <= LAST_SECOND && nanos >= 0 && nanos < 1e9;
  if (!isTime) throw new Error(`${seconds} s and ${nanos} ns are not a valid time`);
  const whole = new Date(seconds * 1_000).toISOString().slice(0, -'.000Z'.length);
  return micro ? `${whole}.${String(Math.trunc(nanos / 1_000)).padStart(6, '0')}Z` : `${whole}Z`;
}

function quantityOf(bytes: Uint8Array): string {
  const text = new Map(fieldsOf(bytes)).get(1);
  const given = text === undefined ? '' : textOf(text);
  return given === '' ? '0' : given;
}

function intOrString(bytes: Uint8Array): number | string {
  const fields = new Map(fieldsOf(bytes));
  const text = fields.get(3);
  if (numberOf(fields.get(1)) === 1) return text === undefined ? '' : textOf(text);
  return numberOf(fields.get(2)) | 0;
}

function rawJson(bytes: Uint8Array, beforeParsing: (text: string) => void): unknown {
  const raw = new Map(fieldsOf(bytes)).get(1);
  const json = raw === undefined ? '' : textOf(raw);
  beforeParsing(json);
  return json === '' ? undefined : (JSON.parse(json) as unknown);
}

/** Writes the content of a message that is a single value in JSON, its last field first. */
export function putSpecial(out: Backward, type: string, value: unknown): void {
  switch (type) {
    case 'time':
    case 'microtime':
      putTime(out, String(value), type === 'microtime');
      return;
    case 'int-or-string':
      if (typeof value === 'number') putVarint(out, 2, value);
      else {
        putDelimited(out, 3, () => putText(out, String(value)));
        putVarint(out, 1, 1);
      }
      return;
    case 'strings':
      if (!Array.isArray(value)) return;
      for (const item of value.toReversed()) putDelimited(out, 1, () => putText(out, String(item)));
      return;
    default:
      putDelimited(out, 1, () =>
        putText(out, type === 'quantity' ? String(value) : JSON.stringify(value)),
      );
  }
}

function putVarint(out: Backward, field: number, value: number): void {
  putNumber(out, value);
  putTag(out, field, VARINT);
}

/** The digits of a fraction of a second that a MicroTime has. */
const MICROSECOND_DIGITS = 6;

function putTime(out: Backward, text: string, micro: boolean): void {
  const digits = micro ? (/\.(\d+)/.exec(text)?.[1] ?? '') : '';
  const microseconds = Number(digits.slice(0, MICROSECOND_DIGITS).padEnd(MICROSECOND_DIGITS, '0'));
  if (microseconds > 0) putVarint(out, 2, microseconds * 1_000);
  putVarint(out, 1, Math.floor(Date.parse(text) / 1_000));
}
