// The frequent commands. The build puts this table in place of `command-table.ts` in a small script of its own, which
// loads in a fraction of the time. All commands that begin with the same word must be here, or none of them.

import { applyCommand } from './objects/commands/apply.ts';
import { cordonCommand, uncordonCommand } from './machines/commands/cordon.ts';
import { deleteCommand } from './objects/commands/delete.ts';
import { describeCommand } from './objects/commands/describe.ts';
import { eventsCommand } from './workloads/commands/events.ts';
import { execCommand } from './workloads/commands/exec.ts';
import { getCommand } from './objects/commands/get.ts';
import { annotateCommand, labelCommand } from './objects/commands/label.ts';
import { logsCommand } from './workloads/commands/logs.ts';
import { patchCommand } from './objects/commands/patch.ts';
import { rolloutCommands } from './workloads/commands/rollout.ts';
import { scaleCommand } from './workloads/commands/scale.ts';
import { statusCommand } from './health/commands/status.ts';
import { tokenCreateCommand } from './access/commands/token.ts';
import { tokenListCommand, tokenRevokeCommand } from './access/commands/tokens.ts';
import { topCommand } from './workloads/commands/top.ts';
import { versionCommand } from './health/commands/version.ts';
import { waitCommand } from './objects/commands/wait.ts';
import type { Command } from './shell/command.ts';
import type { CommandGroups } from './shell/help.ts';

export const commands: readonly Command[] = [
  applyCommand,
  cordonCommand,
  uncordonCommand,
  deleteCommand,
  describeCommand,
  eventsCommand,
  execCommand,
  getCommand,
  annotateCommand,
  labelCommand,
  logsCommand,
  patchCommand,
  ...rolloutCommands,
  scaleCommand,
  statusCommand,
  tokenCreateCommand,
  tokenListCommand,
  tokenRevokeCommand,
  topCommand,
  versionCommand,
  waitCommand,
];

/** @public Only the small script imports it. */
export const commandGroups: CommandGroups = [['Commands', commands]];
