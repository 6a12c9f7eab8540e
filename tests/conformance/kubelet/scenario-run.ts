// Runs the steps of a scenario on one cluster.

import { chmodSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { Client } from '../../../cli/client/client.ts';
import { HANG_MS } from '../../timeouts.ts';
import { eventually } from '../../until.ts';
import type { ClusterWatch } from './cluster-watch.ts';
import { JOURNAL } from './manifests.ts';
import {
  byPath,
  isInTransition,
  isUntouched,
  podFacts,
  prefixed,
  type Facts,
} from './pod-facts.ts';
import type { Outcome, Scenario, Step } from './scenario.ts';
import { PRIVILEGED_LABELS } from '../../privileged.ts';

const POLL_INTERVAL_MS = 200;
/**
 * No event says that a pod has settled, so its facts must stay the same for this long. Even expected facts must outlast
 * a short grace period.
 */
const QUIET_MS = { expected: 4_000, settled: 9_000, inTransition: 20_000 } as const;

export interface Target {
  readonly client: Client;
  readonly watch: ClusterWatch;
  /** Whether these are the facts that the comparison with this index expects. */
  readonly isExpected?: (index: number, facts: Facts) => boolean;
}

interface Stage extends Target {
  readonly namespace: string;
  readonly journal: string;
}

const pathOf = ({ namespace }: Stage, path: string): string =>
  `/api/v1/namespaces/${namespace}/${path}`;

function withoutRunValues({ watch, namespace, journal }: Stage, value: string): string {
  let result = value.replaceAll(journal, JOURNAL);
  for (const [name, { versions }] of watch.podsIn(namespace)) {
    for (const { metadata, status } of versions) {
      result = result.replaceAll(metadata!.uid!, `UID(${name})`);
      const address = status?.podIP;
      if (address === undefined || address === status?.hostIP) continue;
      result = result.replaceAll(new RegExp(`\\b${address}\\b`, 'g'), `IP(${name})`);
    }
  }
  return result;
}

function factsNow(stage: Stage): Facts {
  const { watch, namespace, journal } = stage;
  const pods = [...watch.podsIn(namespace)].map(([name, pod]) => prefixed(name, podFacts(pod)));
  // A crash loop repeats its lines.
  const files = readdirSync(journal, { withFileTypes: true })
    .filter((entry) => entry.isFile() && !/^(\.|gate-)/.test(entry.name))
    .map(({ name }) => [name, readFileSync(join(journal, name), 'utf8').split('\n')] as const)
    .map(([name, lines]) => [
      name,
      (name === 'log' ? [...new Set(lines)] : lines).join('\n').trimEnd(),
    ]);
  const all = Object.assign(Object.fromEntries(files), ...pods) as Facts;
  return Object.fromEntries(
    Object.entries(all)
      .filter(([, value]) => value !== '')
      .map(([path, value]) => [path, withoutRunValues(stage, value)])
      .sort(byPath),
  ) as Facts;
}

async function settledFacts(stage: Stage, index: number, paths = /./): Promise<Facts> {
  const startMs = performance.now();
  let [before, sinceMs] = ['', startMs];
  for (;;) {
    const all = factsNow(stage);
    const facts = Object.fromEntries(Object.entries(all).filter(([path]) => paths.test(path)));
    const nowMs = performance.now();
    if (JSON.stringify(all) !== before || isUntouched(all))
      [before, sinceMs] = [JSON.stringify(all), nowMs];
    const isExpected = stage.isExpected?.(index, facts);
    const mayChange = isExpected === false || isInTransition(all);
    const quietMs =
      QUIET_MS[isExpected === true ? 'expected' : mayChange ? 'inTransition' : 'settled'];
    if (nowMs - sinceMs >= quietMs || nowMs - startMs > HANG_MS) return facts;
    await delay(POLL_INTERVAL_MS);
  }
}

/** Returns the facts of a step that compares something. */
async function perform(stage: Stage, step: Step, index: number): Promise<Facts | undefined> {
  const { client, journal } = stage;
  switch (step.type) {
    case 'create': {
      const manifest = JSON.stringify({ apiVersion: 'v1', ...step.manifest });
      const path = pathOf(stage, `${step.manifest.kind.toLowerCase()}s`);
      await client.json({ method: 'POST', path, text: manifest.replaceAll(JOURNAL, journal) });
      return undefined;
    }
    case 'patch': {
      const contentType = 'application/strategic-merge-patch+json';
      await client.json({
        method: 'PATCH',
        path: pathOf(stage, step.path),
        contentType,
        body: step.body,
      });
      return undefined;
    }
    case 'delete': {
      const body = { gracePeriodSeconds: step.graceSeconds };
      await client.json({ method: 'DELETE', path: pathOf(stage, step.path), body });
      return undefined;
    }
    case 'open':
      writeFileSync(join(journal, `gate-${step.gate}`), '');
      return undefined;
    case 'await':
      await eventually(
        () => Promise.resolve(`${step.path}: ${factsNow(stage)[step.path] ?? ''}`),
        (fact) => step.value.test(fact.slice(step.path.length + 2)),
      );
      return undefined;
    case 'observe':
      return settledFacts(stage, index, step.paths);
    case 'read': {
      const response = await client.answer({ path: pathOf(stage, step.path), accept: '*/*' });
      const body = await text(response);
      const message = response.statusCode === 200 ? body : (JSON.parse(body) as Facts)['message'];
      return { response: withoutRunValues(stage, `${response.statusCode} ${message}`) };
    }
  }
}

async function removeAll(stage: Stage): Promise<void> {
  for (const [name, { isRemoved }] of stage.watch.podsIn(stage.namespace)) {
    if (isRemoved) continue;
    const path = `pods/${name}`;
    await perform(stage, { type: 'patch', path, body: { metadata: { finalizers: null } } }, 0);
    // A pod that had terminated is gone by now.
    await perform(stage, { type: 'delete', path, graceSeconds: 1 }, 0).catch(() => undefined);
  }
  stage.watch.forget(stage.namespace);
}

/** A step that fails ends the scenario, and becomes its last fact. */
export async function runScenario(target: Target, { name, steps }: Scenario): Promise<Outcome> {
  const stage = { ...target, namespace: name, journal: mkdtempSync(join(tmpdir(), 'journal-')) };
  const { client, journal } = stage;
  writeFileSync(join(journal, 'log'), '');
  chmodSync(join(journal, 'log'), 0o666);
  chmodSync(journal, 0o777);
  await client.json({
    method: 'POST',
    path: '/api/v1/namespaces',
    body: { metadata: { name, labels: PRIVILEGED_LABELS } },
  });
  await eventually(() => client.json({ path: pathOf(stage, 'serviceaccounts/default') }), Boolean);
  const outcome: Facts[] = [];
  try {
    for (const step of steps) {
      const facts = await perform(stage, step, outcome.length);
      if (facts !== undefined) outcome.push(facts);
    }
  } catch (error) {
    outcome.push({ failure: (error as Error).message });
  }
  await removeAll(stage);
  return outcome;
}
