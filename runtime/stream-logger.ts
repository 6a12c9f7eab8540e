// A logger that writes lines to a stream: text for people on a terminal, JSON for programs otherwise.

import type { Clock } from './clock.ts';
import type { LogFields, Logger, LogLevel } from './log.ts';

export interface StreamLoggerOptions {
  /** Where lines go: `process.stderr`, usually. */
  readonly stream: {
    readonly write: (text: string) => unknown;
    readonly isTTY?: boolean;
    /** The number of characters that are not written yet. */
    readonly writableLength?: number;
  };
  readonly clock: Clock;
  /** The lowest level that is written. Default info. */
  readonly level?: LogLevel | undefined;
  /** Default: text on a terminal, JSON otherwise. */
  readonly format?: 'text' | 'json' | undefined;
}

const ranks: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 };

// The column in which fields begin, for easy reading; a longer message moves its own fields.
const MESSAGE_WIDTH = 32;

/** The most characters of a field's value, so that a stack or a strange name cannot flood the log. */
const VALUE_LENGTH_LIMIT = 4_000;

/**
 * The most unwritten characters if the reader is stuck. Further lines are dropped, and their number is logged once the
 * reader continues.
 */
const BUFFERED_LIMIT = 1024 * 1024;

/** Never throws; errors of the stream are left to its owner. */
export function createStreamLogger(options: StreamLoggerOptions): Logger {
  const format = options.format ?? (options.stream.isTTY === true ? 'text' : 'json');
  const render = format === 'text' ? renderText : renderJson;
  let lost = 0;
  return withFields({});

  function write(time: Date, line: string): void {
    const { stream } = options;
    if ((stream.writableLength ?? 0) > BUFFERED_LIMIT) {
      lost++;
      return;
    }
    if (lost > 0) stream.write(`${render(time, 'warn', 'log lines were dropped', { lost })}\n`);
    lost = 0;
    stream.write(`${line}\n`);
  }

  function withFields(own: LogFields): Logger {
    const at = (level: LogLevel) => {
      if (ranks[level] < ranks[options.level ?? 'info']) return () => undefined;
      return (message: string, fields?: LogFields): void => {
        const time = new Date(options.clock.wallMs());
        write(time, render(time, level, message, { ...own, ...fields }));
      };
    };
    return {
      debug: at('debug'),
      info: at('info'),
      warn: at('warn'),
      error: at('error'),
      child: (fields) => withFields({ ...own, ...fields }),
    };
  }
}

function renderJson(time: Date, level: LogLevel, message: string, fields: LogFields): string {
  const shortened = Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, shorten(value)]),
  );
  // The fixed fields are spread twice: first to come at the start of the line, then again so that no log field
  // overwrites them.
  const head = { time: time.toISOString(), level, message };
  return JSON.stringify({ ...head, ...shortened, ...head });
}

/** `12:04:31.250  warn   dead letter                       to=skein://a/b reason="mailbox full"` */
function renderText(time: Date, level: LogLevel, message: string, fields: LogFields): string {
  const { stack, ...others } = fields;
  const flat = Object.entries(others)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${quote(shorten(value))}`);
  const clock = time.toISOString().slice(11, 23);
  const line = `${clock}  ${level.padEnd(5)}  ${message.padEnd(MESSAGE_WIDTH)}  ${flat.join(' ')}`;
  const frames = typeof stack === 'string' ? stack.split('\n').slice(1) : [];
  return [line.trimEnd(), ...frames.map((frame) => `    ${frame.trim()}`)].join('\n');
}

type FieldValue = LogFields[string];

function shorten(value: FieldValue): FieldValue {
  if (typeof value !== 'string' || value.length <= VALUE_LENGTH_LIMIT) return value;
  return `${value.slice(0, VALUE_LENGTH_LIMIT)}… (${value.length} characters)`;
}

/** Quotes a value that would not read as one word. */
function quote(value: FieldValue): string {
  const text = String(value);
  // eslint-disable-next-line no-control-regex -- control characters are just what must not pass
  return text === '' || /[\s"=\u0000-\u001f]/.test(text) ? JSON.stringify(text) : text;
}
