// The outcomes of webhook calls are counted for Prometheus, and reported by the doctor.

import assert from 'node:assert/strict';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { diagnose } from '../../../actors/node/health/diagnosis.ts';
import { createExtensionMemory } from '../../../actors/node/health/extension-memory.ts';
import type { ExtensionMemory } from '../../../actors/node/health/extension-memory.ts';
import { extensionServers } from '../../../actors/node/health/extension-servers.ts';
import { peerReportOf, readPeerReport } from '../../../actors/node/health/peer-report.ts';
import { printMetrics } from '../../../actors/node/metrics/telemetry/peer/metric-family.ts';
import { createWebhookMeter } from '../../../actors/node/metrics/telemetry/peer/webhook-meter.ts';
import type { ObjectView } from '../../../actors/objects/objects.ts';
import { GEESE } from '../kinds/custom/sample-definitions.ts';
import { manifest } from '../kinds/manifests.ts';
import { createTestClock, pod, type TestClock } from '../api/api-fixture.ts';
import { createAdmissionFixture, patchOf, ruleFor, webhook } from './admission-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';
const [MUTATING, VALIDATING] = ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations'];
const DAY_MS = 24 * 60 * 60_000;

/** What the doctor says if these peers remember this. */
function findings(
  view: Pick<ObjectView, 'list'>,
  clock: TestClock,
  memories: Readonly<Record<string, ExtensionMemory>>,
): readonly string[] {
  const peers = Object.entries(memories).map(([name, extensions]) => {
    const mesh = { self: name, links: () => [], member: () => undefined };
    const told = peerReportOf({ name, version: '1', mesh, extensions }, clock.wallMs(), 0);
    const account = readPeerReport(JSON.parse(JSON.stringify(told)));
    return { ...account!, aheadMs: 0, inexactMs: 0 };
  });
  const servers = extensionServers(view);
  const known = { peers, servers, silent: [], dead: [], waiting: [], nameOf: String };
  return diagnose(known).findings.map(({ severity, sentence, remedy = '' }) =>
    [severity, sentence, remedy].join(' | '),
  );
}

describe('webhook calls', () => {
  it('are counted by outcome', async () => {
    const meter = createWebhookMeter();
    const hooks = {
      'add.example.com': ({ name }: JsonObject) =>
        name === 'odd' ? patchOf([{ op: 'remove', path: '/none' }]) : { allowed: true },
      'lazy.example.com': () => undefined,
      'judge.example.com': ({ name }: JsonObject) =>
        name === 'lost' ? undefined : { allowed: name !== 'bad', status: { code: 403 } },
    };
    const { json, configure } = await createAdmissionFixture(hooks, { onCall: meter.record });
    await configure(MUTATING, 'a', { webhooks: [webhook('add.example.com')] });
    await configure(VALIDATING, 'a', {
      webhooks: [
        webhook('judge.example.com'),
        webhook('lazy.example.com', { failurePolicy: 'Ignore' }),
      ],
    });
    for (const name of ['good', 'bad', 'lost', 'odd']) await json('POST', PODS, pod(name));
    const lines = printMetrics(meter.families()).split('\n');
    const about = (metric: string): readonly string[] =>
      lines
        .filter((line) => line.startsWith(`apiserver_admission_webhook_${metric}{`))
        .map((line) => line.slice(line.indexOf('{')))
        .sort();
    const [add, judge] = [
      'name="add.example.com",type="admit",operation="CREATE"',
      'name="judge.example.com",type="validating",operation="CREATE"',
    ];
    assert.deepEqual(about('rejection_count'), [
      `{${add},error_type="apiserver_internal_error",rejection_code="0"} 1`,
      `{${judge},error_type="calling_webhook_error",rejection_code="503"} 1`,
      `{${judge},error_type="no_error",rejection_code="403"} 1`,
    ]);
    assert.deepEqual(about('fail_open_count'), ['{name="lazy.example.com",type="validating"} 3']);
    assert.deepEqual(about('admission_duration_seconds_count'), [
      `{${add},rejected="false"} 3`,
      `{${add},rejected="true"} 1`,
      `{${judge},rejected="false"} 1`,
      `{${judge},rejected="true"} 2`,
      '{name="lazy.example.com",type="validating",operation="CREATE",rejected="false"} 3',
    ]);
  });

  it('are reported by the doctor if they failed recently', async () => {
    const clock = createTestClock();
    const [here, there] = [createExtensionMemory(clock), createExtensionMemory(clock)];
    let isThere = false;
    const hooks = { 'lost.example.com': () => (isThere ? { allowed: true } : undefined) };
    const { json, ask, configure, options } = await createAdmissionFixture(hooks, {
      onCall: (call) => {
        here.onCall(call);
        if (!isThere) there.onCall(call);
      },
    });
    const { view } = options.objects;
    const tell = () => findings(view, clock, { a: here, b: there });
    assert.deepEqual(tell(), []);
    const rules = [ruleFor('pods', 'CREATE')];
    await configure(VALIDATING, 'lost', { webhooks: [webhook('lost.example.com', { rules })] });
    await json('POST', PODS, pod('a'));
    await clock.advance(60_000);
    await json('POST', PODS, pod('a'));
    const which = 'webhook "lost.example.com" of validatingwebhookconfiguration lost';
    const failed = `${which} fails: 4 requests refused since 2026-11-22T12:00:00Z (failed to call webhook: Post "https://127.0.0.1/lost.example.com?timeout=10s": context deadline exceeded: no answer within 10 s)`;
    const remedy =
      'fix its server, or remove it: kubectl delete validatingwebhookconfiguration lost';
    assert.deepEqual(tell(), [`fault | ${failed} | ${remedy}`]);
    isThere = true;
    await json('POST', PODS, pod('a'));
    const again = `${which} failed and has recovered: 2 requests refused since 2026-11-22T12:00:00Z`;
    assert.deepEqual(findings(view, clock, { a: here }), [`note | ${again} | `]);
    assert.equal(tell()[0]!.startsWith('fault'), true, 'the other peer does not reach it');
    await ask('DELETE', `/apis/admissionregistration.k8s.io/v1/${VALIDATING}/lost`);
    assert.deepEqual(tell(), [], 'nobody is asked any more');
    await clock.advance(11 * 60_000);
    assert.equal(here.report(), undefined);
  });

  it('for conversion are reported as well', async () => {
    const memory = createExtensionMemory(createTestClock());
    const { clock, json, options } = await createAdmissionFixture();
    const clientConfig = { service: { namespace: 'default', name: 'birds' } };
    const webhook = { clientConfig, conversionReviewVersions: ['v1'] };
    const { spec, metadata, ...rest } = GEESE;
    const conversion = { strategy: 'Webhook', webhook };
    const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    await json('POST', definitions, { ...rest, metadata, spec: { ...spec, conversion } });
    memory.onConversion(metadata!.name!, 'no answer within 30 s');
    assert.deepEqual(findings(options.objects.view, clock, { a: memory }), [
      `fault | the conversion webhook of customresourcedefinition ${metadata!.name} fails: 1 request refused since 2026-11-22T12:00:00Z (no answer within 30 s) | fix its server`,
    ]);
  });
});

describe('extension API servers', () => {
  it('are reported by the doctor while they are down', async () => {
    const { json, options } = await createAdmissionFixture();
    const services = '/apis/apiregistration.k8s.io/v1/apiservices';
    const made = await json('POST', services, manifest('APIService'));
    const told = (): readonly string[] => findings(options.objects.view, createTestClock(), {});
    const judge = async (status: string, message: string): Promise<void> => {
      const path = `${services}/v1.metrics.example.com`;
      const lastTransitionTime = '2026-11-22T12:00:00Z';
      const conditions = [{ type: 'Available', status, message, lastTransitionTime }];
      await json('PUT', `${path}/status`, { ...(await json('GET', path)), status: { conditions } });
    };
    assert.equal(made['kind'], 'APIService');
    assert.deepEqual(told(), [], 'nobody has asked it yet');
    await judge('False', 'no pod is ready');
    assert.deepEqual(told(), [
      'fault | the server of apiservice v1.metrics.example.com is unavailable since 2026-11-22T12:00:00Z, so its requests get 503 (no pod is ready) | fix the server, or remove it: kubectl delete apiservice v1.metrics.example.com',
    ]);
    await judge('True', 'all checks passed');
    assert.deepEqual(told(), []);
  });
});

describe('the certificates of webhook and extension API servers', () => {
  it('are reported by the doctor two weeks before they expire, once for all their users', async () => {
    const clock = createTestClock();
    const memory = createExtensionMemory(clock);
    const { configure, options } = await createAdmissionFixture();
    const service = { namespace: 'cert', name: 'hook' };
    const clientConfig = { service };
    await configure(MUTATING, 'm', { webhooks: [webhook('m.example.com', { clientConfig })] });
    await configure(VALIDATING, 'v', { webhooks: [webhook('v.example.com', { clientConfig })] });
    const tell = (fromDays: number, untilDays: number): readonly string[] => {
      const at = (days: number): number => clock.wallMs() + days * DAY_MS;
      const life = { fromMs: at(fromDays), untilMs: at(untilDays) };
      memory.sawCertificate('hook.cert.svc:443', life);
      memory.sawCertificate('other.cert.svc:443', life);
      return findings(options.objects.view, clock, { a: memory });
    };
    const about = 'the certificate of hook.cert.svc:443';
    const needs = 'mutatingwebhookconfiguration m, validatingwebhookconfiguration v needs it';
    const remedy = 'renew it, and check that the caBundle still matches';
    assert.deepEqual(tell(-300, 15), []);
    assert.deepEqual(tell(-300, 13), [
      `fault | ${about} expires at 2026-12-05T12:00:00Z, and ${needs} | ${remedy}`,
    ]);
    assert.match(tell(0, 7)[0]!, /^note/, 'it is young, and will be renewed');
    const other = createExtensionMemory(clock);
    const renewed = { fromMs: clock.wallMs(), untilMs: clock.wallMs() + 90 * DAY_MS };
    other.sawCertificate('hook.cert.svc:443', renewed);
    assert.deepEqual(findings(options.objects.view, clock, { a: memory, b: other }), []);
    memory.sawCertificate('hook.cert.svc:443', undefined);
    assert.deepEqual(findings(options.objects.view, clock, { a: memory }), [
      `fault | ${about} expired, and ${needs} | ${remedy}`,
    ]);
  });
});
