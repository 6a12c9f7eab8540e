// Starts the actors that nodes and witnesses both have: the doctor, the node lifecycle and the duties.

import type { GatewayCounters } from '../api/options.ts';
import { doctorActor, doctorProtocol } from '../node/health/doctor-actor.ts';
import type { ExtensionMemory } from '../node/health/extension-memory.ts';
import type { DutyDefinition } from '../zone/duties/duty.ts';
import type { SurveyMachine } from '../node/health/machine-survey.ts';
import { watchQuorum } from './health/alerts.ts';
import { ownDuties } from './own-duties.ts';
import { surveyPodNetwork } from './routing/pod-network.ts';
import { supervision } from './supervision.ts';
import { surveyWork } from './health/node-survey.ts';
import { nodeLifecycleActor } from '../zone/replication/node-lifecycle/node-lifecycle-actor.ts';
import { silenceActor } from '../zone/replication/node-lifecycle/silence-actor.ts';
import { surveyLogs } from './logs/feature.ts';
import type { Measuring } from './metrics/feature.ts';
import type { PodAccess } from './containers/node-basics.ts';
import type { PeerOptions } from './peer-options.ts';
import type { OpenedParts, Work } from './peer-parts.ts';
import type { PeerPorts } from './peer-ports.ts';
import { spawnDuties } from './peer-work.ts';
import { safeModeReason } from './safe-mode/crash-history.ts';

export function spawnActors(
  options: PeerOptions,
  ports: PeerPorts,
  parts: OpenedParts,
  work: Work | undefined,
  duties: readonly DutyDefinition[],
  told: {
    readonly extensions: ExtensionMemory;
    readonly measuring: Measuring;
    readonly access: PodAccess | undefined;
    readonly counters: () => GatewayCounters;
  },
): void {
  const { system, mesh, store, objects } = parts;
  const { name, version, safeMode } = options;
  const survey: SurveyMachine = async () => ({
    ...(await ports.machine.survey(told.access?.driver.name)),
    ...(safeMode !== undefined && { safeMode: safeModeReason(safeMode).slice(0, 1_024) }),
    ...(work?.rangeTrouble !== undefined && { serviceRange: work.rangeTrouble }),
    ...(work?.podRangeTrouble !== undefined && { podRange: work.podRangeTrouble }),
    ...(await surveyPodNetwork(work?.podNetwork)),
    ...(await surveyLogs(work?.logs)),
    ...told.measuring.survey(),
    ...(await surveyWork(name, objects.view, work)),
  });
  const watches = (): GatewayCounters['watchUse'] => told.counters().watchUse;
  const source = { name, version, mesh, store, survey, watches, extensions: told.extensions };
  system.spawn(doctorProtocol.path, doctorActor, source, supervision);
  // No other peer marks nodes while this one leads, so these two also run in safe mode, unless they crashed it.
  if (/\b(node-lifecycle|silence)\b/.test(safeMode?.cause ?? '')) return;
  const lifecycle = { store, objects, mesh, sparesForeignNodes: options.hasControllers === false };
  system.spawn('node-lifecycle', nodeLifecycleActor, lifecycle, supervision);
  const { probeKernel } = ports.mesh;
  system.spawn('silence', silenceActor, { store, objects, mesh, probeKernel }, supervision);
  if (safeMode !== undefined) return;
  spawnDuties(parts, ownDuties(duties, options));
  watchQuorum(parts, ports.api.tellReceiver);
}
