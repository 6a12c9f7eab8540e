// The flags that the commands which pull or roll out a Compose project share.

import type { FlagDefinition } from '../shell/flags.ts';
import type { Invocation } from '../shell/command.ts';
import { secondsFlag } from '../shell/argument-checks.ts';

const DEFAULT_TIMEOUT = '10m';

export const registryAuthFlag: FlagDefinition = {
  help: "store your logins for the project's registries in its namespace",
};

export const builderFlag: FlagDefinition = {
  value: 'PROGRAM',
  help: 'docker, podman or buildah (default: the first that works)',
};

export const timeoutFlag: FlagDefinition = {
  value: 'TIME',
  help: `how long a pull, and the rollout, may take (default: ${DEFAULT_TIMEOUT})`,
};

export const timeoutOf = ({ args }: Invocation): number =>
  secondsFlag(args, 'timeout', DEFAULT_TIMEOUT) * 1_000;
