// Starts a real peer as a child process, whose uncaught errors fail the test.

import {
  startChild,
  type ChildOptions,
  type ChildPeer,
} from '../../cli/machines/demo/child-peer.ts';
import { watchLog } from '../uncaught-errors.ts';
import { recordCommand } from '../command-coverage/command-log.ts';

export function startPeerProcess(options: ChildOptions): ChildPeer {
  watchLog(options.logFile);
  const child = startChild(options);
  void child.exited.then(({ code }) => recordCommand(options.args, code));
  return child;
}
