// Preemption in a full simulated cluster with several priorities. The scheduler's peer may die, freeze or lose
// leadership at any of its writes, and still no pod is preempted needlessly.
//
//   each peer's watch --> the first sight of each revision --> judged at once, from that peer's view

import { deepEqual, ok } from 'node:assert/strict';
import type { Stored } from '../../actors/kinds/kinds.ts';
import { isNodeSchedulable } from '../../actors/kinds/core/node-status.ts';
import { isPodHolding, isPodReady, isPodTerminating } from '../../actors/kinds/pod/pod-status.ts';
import { DUTY_PREFIX, parseHolder } from '../../actors/zone/duties/duty.ts';
import type { ObjectView } from '../../actors/objects/objects.ts';
import type { Cluster, Member } from './cluster.ts';
import { raiseStage, type Stage } from './stage.ts';

type Pod = Stored<'Pod'>;

const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
/** Two such pods fill a node. */
const CPU = '400m';
const PODS_ON_NODE = 2;
const IMPORTANT = ['first', 'second'];

const deployment = (name: string, replicas: number, priorityClassName: string) => ({
  metadata: { name },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        priorityClassName,
        terminationGracePeriodSeconds: 2,
        containers: [
          {
            name: 'main',
            image: 'none',
            command: ['simulate'],
            resources: { requests: { cpu: CPU } },
          },
        ],
      },
    },
  },
});

const appOf = ({ metadata }: Pod): string => metadata?.labels?.['app'] ?? '';
const isPreempted = (pod: Pod | undefined): boolean =>
  pod?.status?.conditions?.some(({ reason }) => reason === 'PreemptionByScheduler') === true;

interface Preemption {
  readonly revision: string;
  readonly victims: Pod[];
  /** The pod for which the victims are preempted. */
  claimant: Pod | undefined;
  /** Nodes that had room for one more. */
  readonly free: readonly string[];
  /** Whether an equally low-priority pod was running that no disruption budget protected. */
  readonly hadUnguarded: boolean;
}

interface Chronicle {
  readonly preemptions: ReadonlyMap<string, Preemption>;
  /** The node of each pod that ever had one, by uid. */
  readonly bound: ReadonlyMap<string, string>;
  /** Pods that were deleted, by uid. */
  readonly gone: ReadonlySet<string>;
}

const readyNodes = (view: ObjectView): readonly string[] =>
  view
    .list('Node')
    .filter(isNodeSchedulable)
    .map(({ metadata }) => metadata?.name ?? '');

function follow(cluster: Cluster): Chronicle {
  const preemptions = new Map<string, Preemption>();
  const bound = new Map<string, string>();
  const gone = new Set<string>();
  const seen = new Set<string>();
  cluster.onUp((_member, { objects: { view } }) => {
    view.watch(['Pod'], ({ object, previous }) => {
      const uid = (object ?? previous)?.metadata?.uid ?? '';
      if (object === undefined) gone.add(uid);
      const pod = object as Pod | undefined;
      if (pod === undefined) return;
      const revision = pod.metadata?.resourceVersion ?? '';
      if (seen.has(`${uid} ${revision}`)) return;
      seen.add(`${uid} ${revision}`);
      const node = pod.spec?.nodeName ?? '';
      if (node !== '') bound.set(uid, node);
      const isVictim = isPreempted(pod) && !isPreempted(previous as Pod | undefined);
      const isClaimant = (pod.status?.nominatedNodeName ?? '') !== '';
      if (!isVictim && !isClaimant) return;
      const known = preemptions.get(revision) ?? survey(view, revision);
      preemptions.set(revision, known);
      if (isVictim) known.victims.push(pod);
      else known.claimant = pod;
    });
  });
  return { preemptions, bound, gone };
}

/** The free capacity of the nodes, and the pods that could have been preempted instead. */
function survey(view: ObjectView, revision: string): Preemption {
  const nodes = readyNodes(view);
  const on = (node: string): readonly Pod[] => view.podsOnNode(node).filter(isPodHolding);
  const hadUnguarded = nodes
    .flatMap(on)
    .some((pod) => appOf(pod) === 'free' && !isPodTerminating(pod));
  const waiting = view.list('Pod').filter(({ spec }) => (spec?.nodeName ?? '') === '');
  const named = (node: string): number =>
    waiting.filter(({ status }) => status?.nominatedNodeName === node).length;
  // Capacity that was freed for another pod does not count as free.
  const free = nodes.filter((node) => on(node).length + named(node) < PODS_ON_NODE);
  return { revision, victims: [], claimant: undefined, free, hadUnguarded };
}

const STEPS = ['created', 'told its node', 'bound'];

/** The last of these steps that the only pod of this name has taken; -1 before the first. */
function stepOf(view: ObjectView, app: string): number {
  const pod = view.list('Pod').find((one) => appOf(one) === app && !isPodTerminating(one));
  if ((pod?.spec?.nodeName ?? '') !== '') return 2;
  return pod === undefined ? -1 : Number((pod.status?.nominatedNodeName ?? '') !== '');
}

/** The peer that currently runs the scheduler. */
function holderOf({ cluster }: Stage): Member | undefined {
  const lock = cluster.up()[0]?.life.peer.store.view.get(`${DUTY_PREFIX}scheduler`);
  const holder = parseHolder(lock?.value ?? '')?.peer;
  return cluster.up().find(({ name }) => name === holder);
}

const leaderOf = ({ cluster }: Stage): Member | undefined =>
  cluster.up().find(({ life }) => life.peer.store.status().role === 'leader');

/** Faults that hit a peer after a scheduler write. Each returns the function that undoes it. */
const STRIKES: Readonly<Record<string, (stage: Stage) => (() => void) | undefined>> = {
  'whoever schedules dies': (stage) => crash(stage, holderOf(stage)),
  'the leader dies': (stage) => crash(stage, leaderOf(stage)),
  'whoever schedules freezes, and goes on beside its successor': (stage) => {
    const holder = holderOf(stage);
    if (holder === undefined) return undefined;
    stage.cluster.freeze(holder);
    return () => stage.cluster.resume(holder);
  },
};

function crash({ cluster }: Stage, victim: Member | undefined): (() => void) | undefined {
  if (victim === undefined) return undefined;
  cluster.crash(victim);
  return () => cluster.start(victim);
}

function judge({ preemptions, bound, gone }: Chronicle): readonly string[] {
  const wrongs: string[] = [];
  const rounds = new Map<string, string>();
  for (const { revision, victims, claimant, free, hadUnguarded } of preemptions.values()) {
    if (victims.length === 0) continue;
    const wrong = (what: string): void => void wrongs.push(`revision ${revision}: ${what}`);
    const uid = claimant?.metadata?.uid ?? '';
    const named = claimant?.status?.nominatedNodeName ?? '';
    if (claimant === undefined) wrong('somebody ends for nobody');
    if (victims.length > 1) wrong(`${victims.length} end for one of the same size`);
    if (victims.some(({ spec }) => spec?.nodeName !== named)) wrong('the victim is elsewhere');
    if (free.length > 0) wrong(`${victims.map(appOf).join()} ends, and ${free.join()} has room`);
    if (victims.some((pod) => appOf(pod) === 'guarded') && hadUnguarded) {
      wrong('a budget is broken where others would do');
    }
    if (rounds.get(uid) === named) wrong(`a second one ends for ${claimant?.metadata?.name}`);
    rounds.set(uid, named);
    if (!bound.has(uid) && !gone.has(uid)) wrong(`${claimant?.metadata?.name} never came`);
  }
  return wrongs;
}

describe('important pods in a full simulated cluster', function () {
  for (const [what, strike] of Object.entries(STRIKES)) {
    it(`end nobody without need when ${what} after each step`, async () => {
      let chronicle: Chronicle | undefined;
      const stage = await raiseStage({ seed: 1 }, (cluster) => (chronicle = follow(cluster)));
      const { create, until, pass, cluster } = stage;
      /** Any of them may die, so three must vote. */
      const isWhole = (): boolean =>
        cluster.up().length === 3 &&
        cluster.up().every(({ life }) => life.peer.store.status().voters.length === 3);
      await until('three voters', isWhole, 30_000);
      const view = (): ObjectView => cluster.up()[0]!.life.peer.objects.view;
      const ready = (app: string): number =>
        view()
          .list('Pod')
          .filter((pod) => appOf(pod) === app && isPodReady(pod) && !isPodTerminating(pod)).length;
      for (const [name, value] of [
        ['low', 1],
        ['high', 1_000],
      ] as const) {
        const body = { metadata: { name }, value };
        await create('/apis/scheduling.k8s.io/v1/priorityclasses', body);
      }
      await create('/apis/policy/v1/namespaces/default/poddisruptionbudgets', {
        metadata: { name: 'guarded' },
        spec: { maxUnavailable: 0, selector: { matchLabels: { app: 'guarded' } } },
      });
      await create(DEPLOYMENTS, deployment('guarded', 2, 'low'));
      await until('the guarded ones run', () => ready('guarded') === 2, 20_000);
      await create(DEPLOYMENTS, deployment('free', 4, 'low'));
      await until('it is full', () => ready('free') === 4, 20_000);
      let strikes = 0;
      for (const name of IMPORTANT) {
        await create(DEPLOYMENTS, deployment(name, 1, 'high'));
        for (let step = 0; step < STEPS.length; step++) {
          await until(`${name} is ${STEPS[step]}`, () => stepOf(view(), name) >= step, 60_000);
          const back = strike(stage);
          if (back === undefined) continue;
          strikes++;
          await until('another one schedules', () => holderOf(stage) !== undefined, 20_000);
          back();
          await until('all are up again', isWhole, 30_000);
        }
        await until(`${name} runs`, () => ready(name) === 1, 60_000);
      }
      await pass(60_000);
      const count = chronicle!.preemptions.size;
      await pass(60_000);
      deepEqual(IMPORTANT.map(ready), [1, 1]);
      deepEqual(judge(chronicle!), []);
      deepEqual(chronicle!.preemptions.size, count, 'it goes on');
      ok(strikes >= IMPORTANT.length * 2, `only ${strikes} strikes`);
      deepEqual(
        view()
          .list('Pod')
          .filter(({ status }) => (status?.nominatedNodeName ?? '') !== '')
          .map(({ metadata }) => metadata?.name),
        [],
      );
    });
  }
});
