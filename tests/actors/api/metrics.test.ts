// /metrics: who may read it, and that clients cannot make it grow.

import assert from 'node:assert/strict';
import { printMetrics } from '../../../actors/node/metrics/telemetry/peer/metric-family.ts';
import { createRequestMeter } from '../../../actors/node/metrics/telemetry/peer/request-meter.ts';
import { createFixture, pod } from './api-fixture.ts';

const PODS = '/api/v1/namespaces/default/pods';

describe('/metrics', () => {
  it('can be read by users whose roles allow it, and by no others', async () => {
    const metrics = () => ({ type: 'text/plain; version=0.0.4', text: 'up 1\n' });
    const { ask } = await createFixture({ metrics, roles: true });
    const read = await ask('GET', '/metrics');
    assert.equal(read.type === 'text' && read.text, 'up 1\n');
    assert.equal(read.headers['content-type'], 'text/plain; version=0.0.4');
    const as = (headers: Record<string, string>) => ask('GET', '/metrics', undefined, headers);
    const monitoring = { 'impersonate-user': 'm', 'impersonate-group': 'system:monitoring' };
    assert.equal((await as(monitoring)).status, 200);
    assert.equal((await as({ 'impersonate-user': 'somebody' })).status, 403);
    assert.equal((await as({ authorization: '' })).status, 401);
  });

  it('counts requests by what is served, and all else as one', async () => {
    const meter = createRequestMeter();
    const { ask } = await createFixture({ onAnswered: meter.record });
    await ask('POST', PODS, pod('a'));
    await ask('POST', PODS, pod('a'));
    await ask('GET', PODS);
    await ask('GET', `${PODS}/a/exec`);
    const seriesAfter = async (suffix: string): Promise<number> => {
      for (const target of [`/api/v1/made-up${suffix}`, `${PODS}/a/part${suffix}`, `/x${suffix}`]) {
        await ask('GET', target);
        await ask(`DO${suffix}`, target);
      }
      return printMetrics(meter.families()).split('\n').length;
    };
    const few = await seriesAfter('0');
    for (let i = 1; i < 20; i++) assert.equal(await seriesAfter(String(i)), few);
    const text = printMetrics(meter.families());
    const total = (labels: string): RegExp =>
      new RegExp(`^apiserver_request_total\\{${labels}$`, 'm');
    assert.match(text, total('verb="POST",group="",resource="pods",subresource="",code="201"} 1'));
    assert.match(text, total('verb="POST",group="",resource="pods",subresource="",code="409"} 1'));
    assert.match(text, total('verb="LIST",group="",resource="pods",subresource="",code="200"} 1'));
    assert.match(text, total('verb="CONNECT",.*subresource="exec",code="400"} 1'));
  });
});
