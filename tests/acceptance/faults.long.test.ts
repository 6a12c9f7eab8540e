// The whole catalogue of faults on real containers: each in all four outputs, and then fixed by its own remedy.

import assert from 'node:assert/strict';
import { compareFindings } from '../../actors/objects/health/finding.ts';
import { setTimeout as delay } from 'node:timers/promises';
import { MACHINES } from '../torture/containers/shop.ts';
import { eventually } from '../until.ts';
import { openFaultCluster, saysOnPage, subjectOf } from './faults/fault-cluster.ts';
import type { FaultCluster, NotifiedAlert } from './faults/fault-cluster.ts';
import {
  claim,
  CLAIMED,
  ingress,
  mounting,
  service,
  web,
  type Fault,
  IMAGE,
} from './faults/fault.ts';
import { ROUTING_FAULTS } from './faults/routing-faults.ts';
import { CONTAINER_FAULTS, JOB_FAULTS, PLACEMENT_FAULTS } from './faults/workload-faults.ts';
import { useSite } from './site-fixture.ts';

/** The longest delay of a rule, and the wait for similar alerts. */
const ALERT_DELAY_MS = 11 * 60_000;

const FAULTS = [...ROUTING_FAULTS, ...CONTAINER_FAULTS, ...PLACEMENT_FAULTS, ...JOB_FAULTS];
const COMPOSE_KINDS = ['Deployment', 'DaemonSet', 'Job', 'CronJob', 'Service'];
const onM3 = { nodeSelector: { 'kubernetes.io/hostname': 'm3' } };

describe('the catalogue of faults', function () {
  const site = useSite(this, MACHINES);
  let cluster: FaultCluster;
  let causedMs: number;
  before(async () => {
    cluster = await openFaultCluster(site());
    await cluster.cause(FAULTS);
    causedMs = Date.now();
  });

  const notifiedIn = (namespace: string | undefined): readonly NotifiedAlert[] =>
    cluster
      .notified()
      .filter(({ labels, status }) => labels['namespace'] === namespace && status === 'firing');
  const textOf = ({ annotations }: NotifiedAlert): string =>
    `${annotations.summary}\n${annotations.description}`;

  describe('in skein why', () => {
    for (const fault of FAULTS) {
      it(fault.name, async () => {
        await cluster.found(fault);
        await cluster.assertWhy(fault);
      });
    }
  });

  describe('in skein doctor', () => {
    for (const fault of FAULTS) {
      it(fault.name, async () => {
        const subject = subjectOf(fault).replace('/', ` ${fault.name}/`);
        await eventually(
          async () =>
            (await site().machine('m2').tryRun('skein doctor')).output
              .split('\n')
              .find((line) => line.startsWith(`fault  ${subject} `)),
          (line) => fault.says.test(line ?? ''),
        );
      });
    }
  });

  describe('in alerts', () => {
    before(() => delay(Math.max(0, causedMs + ALERT_DELAY_MS - Date.now())));
    for (const fault of FAULTS) {
      it(fault.name, async () => {
        if (fault.isNotAlerted === true) return assert.deepEqual(notifiedIn(fault.name), []);
        await eventually(
          async () => notifiedIn(fault.name).map(textOf),
          (texts) => texts.some((text) => fault.says.test(text)),
        );
      });
    }
  });

  describe('with the same verdict in why, doctor, alerts and compose ps', () => {
    before(() => cluster.run(`echo 'services: { web: { image: ${IMAGE} } }' > compose.yaml`));

    /** The commands whose output lacks the finding's verdict or cause. */
    async function dissentOn(fault: Fault): Promise<readonly string[]> {
      const { impact, title, cause = '', subject, affects } = await cluster.found(fault);
      const isService = [subject, ...affects].some(
        ({ kind, name }) => name === 'web' && COMPOSE_KINDS.includes(kind),
      );
      const expected = [
        [`why ${fault.asked ?? 'deployment/web'} -n ${fault.name}`, `${impact}: ${title}`],
        ['doctor', title],
        ...(fault.isNotAlerted === true ? [] : [[`alerts -n ${fault.name}`, title]]),
        ...(isService ? [[`compose ps -p ${fault.name}`, `${impact}: ${title}`]] : []),
      ] as const;
      const dissent: string[] = [];
      for (const [command, verdict] of expected) {
        const { output } = await site().machine('m1').tryRun(`skein ${command}`);
        if (!output.includes(verdict) || !output.includes(cause.replace(/\.$/, '')))
          dissent.push(`${command} lacks ${verdict}, ${cause}: ${output.slice(0, 1_000)}`);
      }
      return dissent;
    }

    for (const fault of FAULTS) {
      it(fault.name, () =>
        eventually(
          () => dissentOn(fault),
          (dissent) => dissent.length === 0,
        ),
      );
    }
  });

  describe('in the dashboard', () => {
    const urlOf = (fault: Fault): string =>
      `${cluster.server}/ui/#/about/${subjectOf(fault).replace('/', `/${fault.name}/`)}`;
    let texts: readonly string[];
    before(async () => {
      texts = await cluster.pages(FAULTS.map(urlOf));
    });
    for (const [at, fault] of FAULTS.entries()) {
      it(fault.name, async () => {
        assert.match(texts[at]!, saysOnPage(fault));
        assert.doesNotMatch(texts[at]!, /, healthy/);
        const agrees = async (text: string): Promise<boolean> =>
          new RegExp((await cluster.found(fault)).impact, 'i').test(text);
        // The verdict may have changed since the page was read, as when an evicted pod has been replaced.
        if (!(await agrees(texts[at]!)))
          await eventually(async () => agrees((await cluster.pages([urlOf(fault)]))[0]!), Boolean);
      });
    }
  });

  describe('beside a machine that is powered off', () => {
    const database: Fault = {
      name: 'database',
      objects: [claim(), mounting(CLAIMED, 'StatefulSet'), service(), ingress('database')],
      rule: '',
      says: /./,
    };

    it('puts the database first, blames the machine for nothing older, and is quiet after its return', async () => {
      await cluster.run('skein cordon m1; skein cordon m2');
      await cluster.cause([database]);
      await cluster.run(
        'skein rollout status sts/web -n database; skein uncordon m1; skein uncordon m2',
      );
      // A faulty workload may still serve from this machine, and then loses that pod with it.
      const onMachine = await cluster.run(
        'skein get pods -A --field-selector spec.nodeName=m3 --no-headers',
      );
      const serving = [...onMachine.matchAll(/^(\S+) +\S+ +1\/1 +Running/gm)].map(
        ([, name]) => name,
      );
      await site().machine('m3').powerOff();
      const findings = await eventually(
        cluster.findings,
        ([one]) =>
          one?.status.affects.some(({ kind }) => kind === 'Ingress') === true &&
          one.status.rule === 'machine-lost',
      );
      // A crash loop that has moved off the machine is as old as its alert, and not as its new pod.
      assert.deepEqual(
        findings,
        findings.toSorted((a, b) => compareFindings(a.status, b.status)),
      );
      const [first] = findings;
      const namespaces = first!.status.affects.map(({ namespace }) => namespace).filter(Boolean);
      // The workload whose pod was evicted earlier still serves, and so can lose its machine.
      const down = FAULTS.filter(
        ({ subject, rule }) => subject === undefined && rule !== 'evicted',
      );
      assert.deepEqual(
        down.filter(({ name }) => namespaces.includes(name) && !serving.includes(name)),
        [],
      );
      const why = await cluster.run('skein why http://database.example.org/');
      assert.match(why, /Machine m3 is lost[^]*StatefulSet database\/web.*m3, which is down/);
      const aboutDatabase = why.replaceAll(/^ +- \w+ (?!database\/).*$/gm, '');
      assert.doesNotMatch(aboutDatabase, /label|taint/);
      await eventually(
        async () => notifiedIn(undefined).map(textOf).join(),
        (text) => /Machine m3 is lost[^]*database\/web/.test(text),
      );
      await site().machine('m3').boot();
      await cluster.assertFixed(database);
      await eventually(
        () => cluster.run('skein alerts'),
        (text) => /^recovering .* machine-lost/m.test(text),
      );
    });
  });

  describe('with their remedies', () => {
    for (const fault of FAULTS) it(`${fault.name} is applied`, () => cluster.applyRemedy(fault));
    for (const fault of FAULTS) it(`${fault.name} is gone`, () => cluster.assertFixed(fault));
  });

  describe('of nodes', () => {
    const pinned = (name: string, says: RegExp): Fault => ({
      name,
      objects: [web({}, onM3)],
      rule: 'no-room',
      says,
    });
    for (const [fault, script] of [
      [pinned('cordon', /m3, which could run it, is cordoned/), 'skein cordon m3'],
      [
        pinned('taint', /has the taint gpu=only:NoSchedule/),
        `skein patch node/m3 -p '{"spec":{"taints":[{"key":"gpu","value":"only","effect":"NoSchedule"}]}}'`,
      ],
    ] as const) {
      it(fault.name, async () => {
        await cluster.run(script);
        await cluster.cause([fault]);
        await cluster.assertWhy(fault);
        await cluster.applyRemedy(fault);
        await cluster.assertFixed(fault);
      });
    }
  });
});
