// The only actor for a node in safe mode: taints the Node, says why, and reports which of its pods still run.

import { ok, type Actor, type Context, type Result } from '../../../runtime/index.ts';
import type { ContainerDriver } from '../../node/containers/driver/container-driver.ts';
import { SAFE_MODE_TAINT } from '../../node/containers/node-status/node-object.ts';
import { writeEvent } from '../../objects/event-recording.ts';
import type { Objects } from '../../objects/objects.ts';
import { safeModeReason, type SafeMode } from '../crash-history.ts';

const CHECK_INTERVAL_MS = 1_000;

export interface SafeModeOptions {
  readonly node: string;
  readonly safeMode: SafeMode;
  readonly objects: Objects;
  readonly driver: Pick<ContainerDriver, 'open' | 'containers'>;
  readonly reportRunning: (uid: string, isRunning: boolean) => void;
}

type Message =
  | { readonly type: 'check' | 'mark' }
  | { readonly type: 'checked' | 'marked'; readonly outcome: Result<unknown> };

export const safeModeActor: Actor<Message, SafeModeOptions, SafeModeOptions> = {
  start: (options, ctx) => {
    ctx.self.tell({ type: 'check' });
    ctx.self.tell({ type: 'mark' });
    return options;
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'check':
        ctx.run(
          () => reportRunning(state),
          (outcome) => ({ type: 'checked', outcome }),
        );
        break;
      case 'checked':
        ctx.after('check', CHECK_INTERVAL_MS, { type: 'check' });
        break;
      case 'mark':
        ctx.run(
          () => markNode(state, ctx),
          (outcome) => ({ type: 'marked', outcome }),
        );
        break;
      case 'marked':
        // The Node is marked again periodically, because the view may have been stale, and a user may edit the Node.
        ctx.after('mark', CHECK_INTERVAL_MS, { type: 'mark' });
    }
    return state;
  },
};

/** Nothing restarts a container in safe mode, so Services must leave out the pods that have no running container. */
async function reportRunning(state: SafeModeOptions): Promise<Result<void>> {
  const { driver, objects, node, reportRunning: tellRunning } = state;
  const opened = await driver.open();
  const listed = opened.ok ? await driver.containers() : opened;
  if (!listed.ok) return listed;
  const running = new Set(
    listed.value.filter((one) => one.state === 'running').map(({ podUid }) => podUid),
  );
  for (const { metadata: { uid = '' } = {} } of objects.view.podsOnNode(node)) {
    tellRunning(uid, running.has(uid));
  }
  return ok(undefined);
}

async function markNode(
  { objects, node, safeMode }: SafeModeOptions,
  ctx: Context<Message>,
): Promise<Result<unknown>> {
  const regarding = objects.view.get('Node', '', node);
  const others = regarding?.spec?.taints ?? [];
  if (regarding === undefined || others.some(({ key }) => key === SAFE_MODE_TAINT.key)) {
    return ok(undefined);
  }
  const object = {
    ...regarding,
    spec: { ...regarding.spec, taints: [...others, SAFE_MODE_TAINT] },
  };
  const written = await objects.write([{ type: 'update', kind: 'Node', object }]);
  if (!written.ok) return written;
  const message = `the peer is in safe mode: ${safeModeReason(safeMode)}`;
  const about = { kind: 'Node', regarding, component: 'safe-mode', host: node } as const;
  await writeEvent(objects, { ...about, type: 'Warning', reason: 'SafeMode', message }, ctx);
  return written;
}
