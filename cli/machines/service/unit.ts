// The systemd unit of the service: examples/skein.service with another command. Pure.

const COMMAND = /^ExecStart=(.*)$/m;
const WORD = /"((?:\\.|[^"\\])*)"|\S+/g;

/** The unit sets this variable, so that the peer can detect that it runs as a service. */
export const SERVICE_VARIABLE = 'SKEIN_SERVICE';
/** The exit code of a service whose membership is over. The unit tells systemd not to restart it then. */
export const MEMBERSHIP_OVER_EXIT = 78;

/** Escapes what systemd would expand: `%` specifiers and `$` variables. */
const escaped = (arg: string): string =>
  arg
    .replaceAll('\\', String.raw`\\`)
    .replaceAll('\n', String.raw`\n`)
    .replaceAll('\r', String.raw`\r`)
    .replaceAll('%', '%%')
    .replaceAll('$', '$$$$');

const LINE_BREAKS: Readonly<Record<string, string>> = { '\\n': '\n', '\\r': '\r' };

const unescaped = (arg: string): string =>
  arg.replace(/\\(.)|%(%)|\$(\$)/g, (match) => LINE_BREAKS[match] ?? match[1]!);

const quoted = (arg: string): string =>
  /^[^\s'"\\;]+$/.test(arg) ? escaped(arg) : `"${escaped(arg).replaceAll('"', String.raw`\"`)}"`;

/** Formats a command line for a systemd unit. */
export const commandText = (args: readonly string[]): string => args.map(quoted).join(' ');

/** `template` is any unit with one command. */
export const unitText = (template: string, command: readonly string[]): string =>
  template.replace(COMMAND, () => `ExecStart=${commandText(command)}`);

/** The words after `skein up` in a unit. */
export function unitFlags(unit: string): readonly string[] {
  const line = COMMAND.exec(unit.replaceAll('\\\n', ' '))?.[1] ?? '';
  const args = [...line.matchAll(WORD)].map(([arg, inner]) => unescaped(inner ?? arg));
  return args.includes('up') ? args.slice(args.indexOf('up') + 1) : [];
}
