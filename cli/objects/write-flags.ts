// Shared by commands that create or change objects: dry runs, and messages about what was done.

import type { Invocation } from '../shell/command.ts';
import { wrongUsage } from '../shell/failure.ts';
import type { Found } from '../output/object-output.ts';
import { OUTPUT_HELP, objectPrinter } from '../output/object-printer.ts';
import { fullName } from '../client/resources.ts';
import type { FlagDefinitions } from '../shell/flags.ts';

export const writeFlags: FlagDefinitions = {
  'dry-run': {
    value: 'WHERE',
    help: 'change nothing: client only shows it, server checks it too',
  },
  output: { short: 'o', value: 'FORMAT', help: OUTPUT_HELP },
};

const DRY_RUNS = ['none', 'client', 'server'] as const;
type DryRun = (typeof DRY_RUNS)[number];

const NOTES: Readonly<Record<DryRun, string>> = {
  none: '',
  client: ' (dry run)',
  server: ' (server dry run)',
};

/** The settings for all changes of one command. */
export interface WriteOptions {
  readonly dryRun: DryRun;
  /** Query parameters for requests that change something. */
  readonly query: { readonly dryRun: 'All' | undefined; readonly fieldValidation: 'Strict' };
  /** Prints the object in the format of -o, or else a line such as `pod/web created`. */
  readonly report: (found: Found, done: string) => void;
}

/** Parses `writeFlags`. Throws a usage error. */
export function writeOptionsOf({ args, terminal, command }: Invocation): WriteOptions {
  const given = args.text('dry-run') ?? 'none';
  const dryRun = DRY_RUNS.find((one) => one === given);
  if (dryRun === undefined) {
    const known = DRY_RUNS.join(', ');
    throw wrongUsage(`--dry-run=${given} is invalid: use one of ${known}.`);
  }
  const format = args.text('output') ?? '';
  const options = { command: command.name, directory: terminal.directory };
  const printer = format === '' ? undefined : objectPrinter(format, options);
  let printed = 0;
  return {
    dryRun,
    query: { dryRun: dryRun === 'server' ? 'All' : undefined, fieldValidation: 'Strict' },
    report: (found, done) => {
      const name = fullName(found.resource, found.object.metadata?.name ?? '');
      const text = printer?.print([found], true) ?? `${name} ${done}${NOTES[dryRun]}\n`;
      terminal.out(format === 'yaml' && printed++ > 0 ? `---\n${text}` : text);
    },
  };
}
