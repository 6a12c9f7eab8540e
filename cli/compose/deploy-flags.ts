// The flags that the commands which pull or roll out a Compose project share.

import type { FlagDefinition } from '../shell/flags.ts';
import type { Invocation } from '../shell/command.ts';
import { parseSeconds } from '../shell/durations.ts';
import { wrongUsage } from '../shell/failure.ts';

const DEFAULT_TIMEOUT = '10m';

export const registryAuthFlag: FlagDefinition = {
  help: "store your logins for the project's registries in its namespace",
};

export const timeoutFlag: FlagDefinition = {
  value: 'TIME',
  help: `how long a pull, and the rollout, may take (default: ${DEFAULT_TIMEOUT})`,
};

export function timeoutOf({ args, command }: Invocation): number {
  const timeout = args.text('timeout') ?? DEFAULT_TIMEOUT;
  const seconds = parseSeconds(timeout);
  if (!seconds) throw wrongUsage(`--timeout ${timeout} is not a time such as 2m.`, command.name);
  return seconds * 1_000;
}
