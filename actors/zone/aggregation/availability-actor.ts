// The duty that probes whether the servers of APIServices are available.
//
//   change of the APIService, its Service or its slices, or 30 s later --> probe --> condition, if it has changed

import { ok, type Actor, type Context, type Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import type { ObjectChange, Objects } from '../../objects/objects.ts';
import { servicesOfChange } from '../../objects/routing/service-slices.ts';
import {
  discoveryPath,
  serviceOfServer,
  requestToServer,
} from '../../objects/routing/services/extension-server.ts';
import type { CallService } from '../../objects/routing/services/service-client.ts';
import { lockCompare, WORK_SUPERVISION, workName } from '../duties/duty.ts';
import type { DutyDefinition, DutyLock } from '../duties/duty.ts';
import { withAvailability, LOCAL, verdictOn, type AvailabilityVerdict } from './availability.ts';

const NAME = 'api-availability';
const PROBE_INTERVAL_MS = 30_000;
/** A failing server is probed more often, since it may be starting. */
const RETRY_MS = 2_000;
const PROBE_TIMEOUT_MS = 5_000;

interface AvailabilityArguments {
  readonly objects: Objects;
  readonly ask: CallService;
  readonly lock: DutyLock;
}

type AvailabilityMessage =
  | { readonly type: 'reconcile'; readonly name: string }
  | { readonly type: 'done'; readonly name: string; readonly outcome: Result<AvailabilityVerdict> };

interface AvailabilityState extends AvailabilityArguments {
  /**
   * The APIServices with a probe in flight, by name. The value is true if their inputs have changed since the probe
   * began.
   */
  readonly asked: Map<string, boolean>;
  readonly stop: () => void;
}

async function verdictFor(
  { objects: { view }, ask }: AvailabilityArguments,
  service: Stored<'APIService'>,
): Promise<AvailabilityVerdict> {
  const path = discoveryPath(service);
  const request = requestToServer(view, service, path, PROBE_TIMEOUT_MS);
  return request === undefined ? LOCAL : verdictOn(path, await ask(request));
}

async function probe(
  args: AvailabilityArguments,
  name: string,
  nowMs: () => number,
): Promise<Result<AvailabilityVerdict>> {
  const { objects, lock } = args;
  const service = objects.view.get('APIService', '', name);
  if (service === undefined) return ok(LOCAL);
  const verdict = await verdictFor(args, service);
  const object = withAvailability(service, verdict, timestamp(nowMs()));
  if (object === service) return ok(verdict);
  const write = { type: 'update', kind: 'APIService', object } as const;
  const also = { compare: [lockCompare(lock)], success: [] };
  const written = await objects.write([write], also, { type: 'duty', duty: NAME });
  return written.ok ? ok(verdict) : written;
}

/** The APIServices that a change may concern. */
function concerned({ view }: Objects, change: ObjectChange): readonly string[] {
  if (change.kind === 'APIService') return [change.key.name];
  const services = new Set(servicesOfChange(change));
  return view.list('APIService').flatMap((one) => {
    const { namespace, name } = serviceOfServer(one) ?? {};
    return services.has(`${namespace}/${name}`) ? [one.metadata.name] : [];
  });
}

function startProbe(
  state: AvailabilityState,
  name: string,
  ctx: Context<AvailabilityMessage>,
): void {
  if (state.asked.has(name)) {
    state.asked.set(name, true);
    return;
  }
  ctx.cancel(name);
  if (state.objects.view.get('APIService', '', name) === undefined) return;
  state.asked.set(name, false);
  ctx.run(
    () => probe(state, name, () => ctx.clock.wallMs()),
    (outcome) => ({ type: 'done', name, outcome }),
  );
}

const availabilityActor: Actor<AvailabilityMessage, AvailabilityState, AvailabilityArguments> = {
  start: (args, ctx) => {
    const { objects } = args;
    const wake = (name: string): void => ctx.self.tell({ type: 'reconcile', name });
    const stop = objects.view.watch(['APIService', 'Service', 'EndpointSlice'], (change) =>
      concerned(objects, change).forEach(wake),
    );
    for (const { metadata } of objects.view.list('APIService')) wake(metadata.name);
    return { ...args, asked: new Map(), stop };
  },
  receive: (state, message, ctx) => {
    const { name } = message;
    if (message.type === 'reconcile') {
      startProbe(state, name, ctx);
      return state;
    }
    const { outcome } = message;
    const hasChanged = state.asked.get(name) === true;
    state.asked.delete(name);
    const isWell = outcome.ok && outcome.value.status === 'True';
    if (hasChanged) startProbe(state, name, ctx);
    else ctx.after(name, isWell ? PROBE_INTERVAL_MS : RETRY_MS, { type: 'reconcile', name });
    return state;
  },
  stopped: ({ stop }) => stop(),
};

export const availabilityDuty = (objects: Objects, ask: CallService): DutyDefinition => ({
  name: NAME,
  writes: { APIService: ['update-status'] },
  need: {
    exists: () => objects.view.list('APIService').length > 0,
    watch: (changed) => objects.view.watch(['APIService'], changed),
  },
  spawn: (spawn, lock) =>
    spawn(workName(NAME, lock), availabilityActor, { objects, ask, lock }, WORK_SUPERVISION),
});
