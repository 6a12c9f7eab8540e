// Checks a service's new version while the old one still runs: by its responses, and for `update_config.monitor`.
//
// Until the check has passed, a long `minReadySeconds` keeps the old pods. If the command dies, the rollout goes on after it.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isPodCompleted } from '../../../actors/index.ts';
import { hasCondition } from '../../client/common-fields.ts';
import { isForbidden } from '../../shell/failure.ts';
import type { AppService, KubeObject } from '../translate/context.ts';
import { REVISION_LABEL, SERVICE_LABEL } from '../translate/names.ts';
import { revisionOf } from '../translate/pod-template.ts';
import { idOf } from '../translate/translate.ts';
import { isChanged, serviceNameOf, type Plan } from './plan.ts';
import type { ProjectObjects } from './project-objects.ts';
import {
  comparisonText,
  CONCLUSIVE_RESPONSES,
  verdictOf,
  type Comparison,
  type Sample,
  type Verdict,
} from './release-verdict.ts';
import { createResponseCounts, type ResponseCounts, type Source } from './response-counts.ts';
import { writesAlone } from './own-data.ts';

/** How long the old pods stay beyond `monitor` without a verdict. */
const GATE_SECONDS = 60;
/** How long visitors' requests are counted: at least, and while the result is doubtful. */
const WATCH_MS = 1_300;
const DOUBT_TIMEOUT_MS = 10_000;
/** How long a new version may answer nothing, although the old one does. The old pods must outlast it. */
const SILENCE_TIMEOUT_MS = 30_000;
/** Test requests are sent if the new version has had fewer responses than this after that time. */
const LITTLE_TRAFFIC = { responses: 15, afterMs: 500 } as const;
/** The first test requests must not delay a good deployment. If they raise a doubt, the next ones get more time. */
const QUICK_TESTS = { count: 20, timeoutMs: 700 } as const;
const SLOW_TESTS = { count: 20, timeoutMs: 10_000 } as const;
/** An old version that stops first gets its only test requests before that. */
const LAST_TESTS = { count: 40, timeoutMs: 700 } as const;
/** A program may fail requests while it starts. It gets time if that harms no visitor, or if it cannot be rolled back. */
const WARM_UP_MS = { withoutVisitors: 5_000, loneWriter: 30_000 } as const;

/** Stands for an old version that is gone, or that has had no test request. */
const FLAWLESS: Sample = { responses: CONCLUSIVE_RESPONSES, failures: 0 };

const SOURCES: Readonly<Record<Source, string>> = {
  visitors: "visitors' requests",
  tests: 'test requests',
};

export type CheckState =
  | { readonly type: 'checking' }
  /** `text` says what was checked. */
  | { readonly type: 'passed'; readonly text: string; readonly isDoubtful: boolean }
  | {
      readonly type: 'failed';
      readonly reason: string;
      readonly hasServed: boolean;
      /** The old version was gone, and may have been no better. */
      readonly isUncompared?: boolean;
    };

export interface ReleaseCheck {
  /** The workload to apply until the check has passed. Undefined if the old pods cannot or need not stay. */
  readonly gated: KubeObject | undefined;
  /** Takes the pods of the new version, whenever they have been read. */
  readonly advance: (pods: readonly Pod[], areDependenciesReady: boolean) => Promise<CheckState>;
}

const CHECKING: CheckState = { type: 'checking' };

const nameOf = ({ metadata }: Pod): string => metadata!.name!;
const restartsOf = ({ status }: Pod): number => status?.containerStatuses?.[0]?.restartCount ?? 0;
const isServing = (pod: Pod): boolean =>
  hasCondition(pod, 'Ready') && pod.metadata?.deletionTimestamp === undefined;

async function oldPodsOf(
  objects: ProjectObjects,
  { name, workload }: AppService,
): Promise<readonly Pod[]> {
  const pods = await objects.list<Pod>('Pod', { [SERVICE_LABEL]: name, app: name });
  return pods.filter(
    (pod) => isServing(pod) && pod.metadata!.labels![REVISION_LABEL] !== revisionOf(workload),
  );
}

/** Returns a function that says why a pod which has been ready has failed since. */
function createMonitor(): (pods: readonly Pod[]) => string | undefined {
  const restartsWhenReady = new Map<string, number>();
  return (pods) => {
    for (const pod of pods.filter(({ metadata }) => metadata?.deletionTimestamp === undefined)) {
      const restarts = restartsWhenReady.get(nameOf(pod));
      const { state } = pod.status?.containerStatuses?.[0] ?? {};
      if (restarts === undefined) {
        if (isServing(pod)) restartsWhenReady.set(nameOf(pod), restartsOf(pod));
      } else if (isPodCompleted(pod) || state?.terminated?.exitCode === 0) continue;
      else if (restartsOf(pod) > restarts || state?.running === undefined) return 'exited';
      else if (!isServing(pod)) return 'became unhealthy';
    }
    return undefined;
  };
}

/** Returns a function that takes the new version's pods and the time since the first was ready. */
function createResponseCheck(
  objects: ProjectObjects,
  service: AppService,
  counts: ResponseCounts,
  isUncompared: boolean,
): (pods: readonly Pod[], elapsedMs: number) => Promise<CheckState> {
  const newPods = new Set<string>();
  let testRounds = 0;
  let isTesting = false;
  /** When the new version's responses were last forgotten, because it may have been starting. */
  let fromMs = 0;

  async function sendTests(pods: readonly Pod[]): Promise<void> {
    const [old] = await oldPodsOf(objects, service);
    const names = [...pods.filter(isServing).slice(0, 1), ...(old ? [old] : [])].map(nameOf);
    await counts.read({ pods: names, ...(testRounds === 0 ? QUICK_TESTS : SLOW_TESTS) });
  }

  function startTests(pods: readonly Pod[]): void {
    isTesting = true;
    void sendTests(pods)
      .catch(() => undefined)
      .then(() => {
        isTesting = false;
        testRounds++;
      });
  }

  const textOf = (source: Source): string =>
    comparisonText(counts.compare(source, newPods), SOURCES[source]);

  return async (pods, elapsedMs) => {
    for (const pod of pods) newPods.add(nameOf(pod));
    // A reading that fails leaves the counts as they are, and the result shows how few there were.
    await counts.read().catch(() => undefined);
    const isLast = elapsedMs - fromMs >= DOUBT_TIMEOUT_MS;
    const visitors = counts.compare('visitors', newPods);
    const tests = counts.compare('tests', newPods);
    const tested = tests.old.responses === 0 ? { ...tests, old: FLAWLESS } : tests;
    const judge = ({ old, next }: Comparison, isFinal: boolean): Verdict =>
      verdictOf({ old: isUncompared ? FLAWLESS : old, next }, isFinal);
    const ofVisitors = judge(visitors, isLast);
    const hasOldAnswered =
      tests.old.responses > 0 || (visitors.old.responses > 0 && counts.wasTested(newPods));
    const isSilent = testRounds > 0 && tests.next.responses === 0 && hasOldAnswered;
    const hasAnswered = !isSilent || visitors.next.responses > visitors.next.failures;
    if (!hasAnswered && elapsedMs >= SILENCE_TIMEOUT_MS) {
      const reason = `the new version has answered no HTTP request within ${SILENCE_TIMEOUT_MS / 1_000} s, although it is ready. Let its \`healthcheck\` request a page`;
      return { type: 'failed', reason, hasServed: true, isUncompared };
    }
    const mustRecover =
      fromMs > 0 && visitors.next.responses + tests.next.responses < CONCLUSIVE_RESPONSES;
    const isUnproven = isSilent || mustRecover;
    const ofTests =
      isUnproven && judge(tested, false) === 'good' ? 'doubtful' : judge(tested, isLast);
    const hasTraffic = visitors.old.responses + visitors.next.responses > 0;
    const worse = ofVisitors === 'worse' ? 'visitors' : ofTests === 'worse' ? 'tests' : undefined;
    if (worse !== undefined) {
      const harmless = visitors.next.failures === 0 ? WARM_UP_MS.withoutVisitors : 0;
      if (elapsedMs >= (writesAlone(service.workload) ? WARM_UP_MS.loneWriter : harmless)) {
        const reason = `${textOf(worse)}. If it was still starting, give it a \`healthcheck\``;
        return { type: 'failed', reason, hasServed: true, isUncompared };
      }
      fromMs = elapsedMs;
      for (const source of ['visitors', 'tests'] as const) counts.forget(source, newPods);
      if (!isTesting) startTests(pods);
      return CHECKING;
    }
    if (isTesting) return CHECKING;
    const isFirstTestDue = !hasTraffic || elapsedMs >= LITTLE_TRAFFIC.afterMs;
    const needsFirstTests = testRounds === 0 && visitors.next.responses < LITTLE_TRAFFIC.responses;
    const needsMoreTests = !hasAnswered || (ofTests !== 'good' && !isLast);
    if ((needsFirstTests && isFirstTestDue) || needsMoreTests) {
      startTests(pods);
      return CHECKING;
    }
    const isDoubtful = ofVisitors !== 'good' || ofTests !== 'good';
    if ((hasTraffic && elapsedMs - fromMs < WATCH_MS) || (isDoubtful && !isLast)) return CHECKING;
    const checked = (['visitors', 'tests'] as const).filter(
      (source) => counts.compare(source, newPods).next.responses > 0,
    );
    return {
      type: 'passed',
      isDoubtful,
      text: checked.map(textOf).join('; ') || 'it is ready; test requests reach neither version',
    };
  };
}

/** Takes the first reading. Returns why that is impossible, if it is. */
async function startCounting(
  objects: ProjectObjects,
  service: AppService,
  stoppingPod: Pod | undefined,
): Promise<ResponseCounts | string> {
  const counts = createResponseCounts(objects.client, objects.namespace, service.name);
  try {
    await counts.read(stoppingPod && { pods: [nameOf(stoppingPod)], ...LAST_TESTS });
  } catch (error) {
    if (isForbidden(error))
      return 'its responses were not compared, because you may not get responsereports';
  }
  return counts;
}

/**
 * Call this before the workload is applied. Undefined if there is no earlier version, or nothing to check. `recorded` is
 * the service in the project's last version: if that differs, an unfinished deployment has left this one unchecked.
 */
export async function prepareReleaseCheck(
  { objects, plan }: { readonly objects: ProjectObjects; readonly plan: Plan },
  service: AppService,
  recorded: AppService | undefined,
): Promise<ReleaseCheck | undefined> {
  const { workload, name, update: { monitorMs = 0 } = {} } = service;
  const before = plan.live.get(idOf(workload));
  const isRouted = [...plan.live.values()].some(
    (one) => one.kind === 'Ingress' && serviceNameOf(one) === name,
  );
  const isUnchecked =
    recorded !== undefined && revisionOf(recorded.workload) !== revisionOf(workload);
  const isApplied = !isChanged(plan, workload);
  const isUpdate =
    before !== undefined && (!isApplied || isUnchecked) && workload.spec?.replicas !== 0;
  if (
    !isUpdate ||
    !['Deployment', 'DaemonSet'].includes(workload.kind) ||
    (!isRouted && monitorMs === 0)
  )
    return undefined;
  const [old] = await oldPodsOf(objects, service);
  const isUncompared = old === undefined && revisionOf(before) === revisionOf(workload);
  if (isUncompared && !isUnchecked) return undefined;
  // The old pods may just be restarting with their database.
  const hasServed =
    old !== undefined ||
    isUncompared ||
    (before.status?.readyReplicas ?? before.status?.numberReady ?? 0) > 0;
  if (!hasServed && monitorMs === 0) return undefined;
  const { strategy, updateStrategy } = workload.spec!;
  const stopsFirst = strategy?.type === 'Recreate';
  const surges = updateStrategy !== undefined || strategy?.rollingUpdate?.maxUnavailable === 0;
  const counts =
    isRouted && hasServed
      ? await startCounting(objects, service, surges ? undefined : old)
      : undefined;
  const checkResponses =
    typeof counts === 'object'
      ? createResponseCheck(objects, service, counts, isUncompared)
      : undefined;
  const monitor = createMonitor();
  const monitorSeconds = Math.ceil(monitorMs / 1_000);
  const minReadySeconds = GATE_SECONDS + monitorSeconds;
  let startMs: number | undefined;
  return {
    gated:
      stopsFirst || isApplied || isUncompared || (checkResponses === undefined && monitorMs === 0)
        ? undefined
        : { ...workload, spec: { ...workload.spec, minReadySeconds } },
    advance: async (pods, areDependenciesReady) => {
      const hasStarted = pods.some((pod) => isServing(pod) || isPodCompleted(pod));
      if (startMs === undefined && !(areDependenciesReady && hasStarted)) return CHECKING;
      const nowMs = objects.client.clock.monotonicMs();
      const elapsedMs = nowMs - (startMs ??= nowMs);
      const problem = monitorMs > 0 ? monitor(pods) : undefined;
      if (problem !== undefined) {
        const reason = `its new version ${problem} after ${Math.round(elapsedMs / 1_000)} s (update_config.monitor)`;
        return { type: 'failed', reason, hasServed: false };
      }
      const state = await checkResponses?.(pods, elapsedMs);
      if (state !== undefined && state.type !== 'passed') return state;
      if (elapsedMs < monitorMs) return CHECKING;
      const parts = [
        monitorMs > 0 && `it has run for ${monitorSeconds} s`,
        typeof counts === 'string' ? counts : state?.text,
      ];
      return {
        type: 'passed',
        text: parts.filter(Boolean).join('; '),
        isDoubtful: state?.isDoubtful === true,
      };
    },
  };
}
