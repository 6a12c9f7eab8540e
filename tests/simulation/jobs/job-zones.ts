// Three simulated zones with `jobs: anywhere`, and a checker that watches the containers of all Jobs.

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import { spreadOf } from '../../../actors/objects/federation/charter.ts';
import { endOf } from '../../../actors/zone/replication/job/job-status.ts';
import { openThreeZones, ZONES } from '../zones/three-zones.ts';

export const CRON_JOBS = '/apis/batch/v1/namespaces/shop/cronjobs';

export function jobSpec(runMs: number, spec: object = {}, podSpec: object = {}, cpu = '100m') {
  const command = ['simulate', 'exit=0', `after=${runMs}`];
  const containers = [{ name: 'main', image: 'none', command, resources: { requests: { cpu } } }];
  const pod = { restartPolicy: 'Never', terminationGracePeriodSeconds: 1, containers, ...podSpec };
  return { ...spec, template: { spec: pod } };
}

export const cronJob = (name: string, runMs: number, spec: object = {}) => ({
  metadata: { name },
  spec: { schedule: '* * * * *', jobTemplate: { spec: jobSpec(runMs) }, ...spec },
});

export type JobZones = Awaited<ReturnType<typeof openJobZones>>;

/** Paris is the cheapest zone, and the home zone aws the most expensive. Each Job must have a name of its own. */
export async function openJobZones(seed: number, jobs = 'anywhere', officePeers = 1) {
  const world = await openThreeZones(seed, { jobs }, officePeers);
  const { zones, view, peer } = world;
  /** By Job: the zone of each container that was started. */
  const starts = new Map<string, string[]>();
  /** The Jobs whose pods were ended by a user or a power cut, and may be replaced in the same zone. */
  const interrupted = new Set<string>();
  const running = new Map<string, { readonly job: string; readonly zone: string }>();
  const violations: string[] = [];
  for (const zone of ZONES) {
    zones.of(zone).onContainer((_machine, { state, podUid }, pod) => {
      const job = pod.name.replace(/-[^-]+$/, '');
      const id = `${zone}/${podUid}`;
      if (state === 'exited') running.delete(id);
      if (state !== 'running' || running.has(id)) return;
      const other = [...running.values()].find((one) => one.job === job && one.zone !== zone);
      const before = starts.get(job) ?? [];
      if (other !== undefined) violations.push(`${job} runs in ${other.zone} and ${zone} at once`);
      else if (before.some((one) => one !== zone || !interrupted.has(job)))
        violations.push(`${job} started in ${before.join()}, and again in ${zone}`);
      running.set(id, { job, zone });
      starts.set(job, [...before, zone]);
    });
  }
  await world.send('POST', '/apis/rbac.authorization.k8s.io/v1/namespaces/shop/rolebindings', {
    metadata: { name: 'zone-administrators' },
    roleRef: { kind: 'ClusterRole', name: 'admin' },
    subjects: ZONES.map((zone) => ({ kind: 'Group', name: `zone:${zone}:system:masters` })),
  });
  await world.setPrices({ aws: 3, office: 2, paris: 1 });
  const job = (zone: string, name: string): Job | undefined => view(zone).get('Job', 'shop', name);
  return {
    ...world,
    starts,
    interrupted,
    violations,
    job,
    isComplete: (name: string, among: readonly string[] = ZONES): boolean =>
      among.every((zone) => endOf(job(zone, name) ?? {})?.type === 'Complete'),
    homeIn: (zone: string): string | undefined => spreadOf(peer(zone).store.view, 'shop')?.home,
    runsOf: (name: string): readonly string[] =>
      [...starts.keys()].filter((one) => one.startsWith(`${name}-`)),
    isolate: (zone: string): void =>
      ZONES.filter((other) => other !== zone).forEach((other) => zones.cut(zone, other)),
    powerOff: (zone: string): void => {
      for (const [id, one] of running) {
        if (one.zone !== zone) continue;
        interrupted.add(one.job);
        running.delete(id);
      }
      world.powerOff(zone);
    },
  };
}
