// The flags with which `skein logs` and `skein compose logs` search.

import type { Arguments, FlagDefinitions } from '../../shell/flags.ts';
import type { LogOptions } from './requested-logs.ts';

export const searchFlags: FlagDefinitions = {
  until: { value: 'TIME', help: 'only lines older than TIME' },
  grep: { value: 'TEXT', repeatable: true, help: 'only lines with TEXT' },
  not: { value: 'TEXT', repeatable: true, help: 'only lines without TEXT' },
  regexp: { value: 'PATTERN', repeatable: true, help: 'only lines that match PATTERN' },
  around: { short: 'C', value: 'N', help: 'with N lines before and after each' },
};

export const searchOptionsOf = (
  args: Arguments,
): Pick<LogOptions, 'until' | 'grep' | 'not' | 'regexp' | 'around'> => ({
  until: args.text('until'),
  grep: args.texts('grep'),
  not: args.texts('not'),
  regexp: args.texts('regexp'),
  around: args.text('around'),
});
