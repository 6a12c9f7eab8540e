// A simulated cluster with a full set of voters, for tests of what its pods go through when nodes fail.

import { ok } from 'node:assert/strict';
import type { Stored } from '../../actors/kinds/kinds.ts';
import { isPodLive, isPodReady } from '../../actors/kinds/pod/pod-status.ts';
import type { ObjectView } from '../../actors/objects/objects.ts';
import { call, type ApiCall } from './api-client.ts';
import type { Cluster, Member, UpMember } from './cluster.ts';
import { raiseStage, type Stage } from './stage.ts';

export interface Scene extends Stage {
  readonly members: readonly Member[];
  /** Fails unless the request succeeds. */
  readonly ask: (asked: ApiCall) => Promise<void>;
  /** The newest view that a running peer has. */
  readonly view: () => ObjectView;
  readonly readyPods: () => readonly Stored<'Pod'>[];
  readonly podsOn: (member: Member) => readonly Stored<'Pod'>[];
  readonly withRole: (role: 'leader' | 'follower') => Member;
  /** The name of the pod and the exit reason of each container that has ended. */
  readonly stopped: readonly string[];
}

export async function raiseScene(
  seed: number,
  size = 3,
  prepare: (cluster: Cluster) => void = () => undefined,
): Promise<Scene> {
  const stage = await raiseStage({ seed, size }, prepare);
  const { cluster, until } = stage;
  const statusOf = ({ life }: UpMember) => life.peer.store.status();
  const revisionOf = ({ life }: UpMember): number => life.peer.store.view.revision();
  await until(
    'all vote',
    () => cluster.up().every((one) => statusOf(one).voters.length === size),
    20_000,
  );
  const newest = (): UpMember =>
    cluster.up().reduce((a, b) => (revisionOf(b) > revisionOf(a) ? b : a));
  const view = (): ObjectView => newest().life.peer.objects.view;
  const stopped: string[] = [];
  cluster.onContainer((_machine, { exit }, { name }) => {
    if (exit !== undefined) stopped.push(`${name} ${exit.reason}`);
  });
  return {
    ...stage,
    members: cluster.members(),
    ask: async (asked) => {
      let answer: Awaited<ReturnType<typeof call>> | undefined;
      void call(cluster, newest(), asked).then((given) => (answer = given));
      await until(`an answer to ${asked.path}`, () => answer !== undefined, 20_000);
      ok(answer!.status < 300, `${asked.path}: ${answer!.body?.message}`);
    },
    view,
    readyPods: () =>
      view()
        .list('Pod')
        .filter((pod) => isPodLive(pod) && isPodReady(pod)),
    podsOn: ({ name }) => view().podsOnNode(name),
    withRole: (role) => cluster.up().find((one) => statusOf(one).role === role)!,
    stopped,
  };
}
