// Prometheus clients query a peer instead of Prometheus: promtool itself, and the requests of Grafana's data source.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { temporaryDirectory } from '../e2e/cluster.ts';
import { prometheusOrSkip } from './clients.ts';
import { configAt, useSharedCluster } from './shared-cluster.ts';
import { eventually } from '../until.ts';

const HOUR_SECONDS = 3_600;
const MACHINES = 'count(max_over_time(node_load1[1h]))';

type Form = Readonly<Record<string, string>>;

describe('readers of metrics', () => {
  const shared = useSharedCluster();
  const scratch = temporaryDirectory();
  let access: { readonly url: string; readonly ca: string; readonly token: string };

  // As docs/guides/metrics.md says.
  before(async () => {
    const { cluster, follower } = shared();
    const skein = async (line: string): Promise<string> => {
      const { code, out, err } = await cluster.skein(follower, line.split(' '));
      assert.equal(code, 0, err);
      return out.trim();
    };
    await skein('create serviceaccount grafana');
    await skein(
      'create clusterrolebinding grafana --clusterrole view --serviceaccount default:grafana',
    );
    const { server, caData = '' } = configAt(cluster, follower).getCurrentCluster()!;
    const ca = Buffer.from(caData, 'base64').toString();
    access = { url: `${server}/prometheus`, ca, token: await skein('create token grafana') };
  });
  after(() => scratch.remove());

  describe('promtool', () => {
    let promtool: (...words: string[]) => Promise<string>;

    before(async function () {
      const program = join(dirname(await prometheusOrSkip(this)), 'promtool');
      const file = join(scratch.path, 'access.yaml');
      const { token, ca } = access;
      const settings = { authorization: { credentials: token }, tls_config: { ca } };
      writeFileSync(file, JSON.stringify(settings));
      promtool = async (...words) => {
        const said = await promisify(execFile)(program, [...words, `--http.config.file=${file}`]);
        return said.stdout + said.stderr;
      };
    });

    /** A peer that a busy machine keeps from answering in time is only missing. */
    const says = (expected: RegExp, ...words: string[]): Promise<unknown> =>
      eventually(
        () => promtool(...words),
        (said) => expected.test(said),
      );

    it('asks for instants, ranges, series and labels', async () => {
      const { url } = access;
      await says(/^\{\} => 3 @/, 'query', 'instant', url, MACHINES);
      await says(/^3 @\[\d+/m, 'query', 'range', url, MACHINES);
      await says(/node_load1.*job="node-exporter"/, 'query', 'series', url, '--match=node_load1');
      await says(/^node-exporter$/m, 'query', 'labels', url, 'job');
      await assert.rejects(promtool('query', 'instant', url, 'sum('), /bad_data: 1:5: expected/);
    });

    it('finds it healthy and ready', async () => {
      for (const check of ['healthy', 'ready']) {
        assert.match(await promtool('check', check, `--url=${access.url}`), /SUCCESS/);
      }
    });
  });

  describe("Grafana's data source", () => {
    /** It posts forms wherever Prometheus takes them, and passes on headers of its own page. */
    async function ask<T>(method: 'GET' | 'POST', path: string, form: Form = {}): Promise<T> {
      const text = String(new URLSearchParams(form));
      const url = `${access.url}/api/v1/${path}${method === 'GET' ? `?${text}` : ''}`;
      const headers = {
        authorization: `Bearer ${access.token}`,
        'sec-fetch-site': 'same-origin',
        ...(method === 'POST' && { 'content-type': 'application/x-www-form-urlencoded' }),
      };
      const sent = request(url, { method, headers, ca: access.ca, agent: false });
      sent.end(method === 'POST' ? text : undefined);
      const [answer] = (await once(sent, 'response')) as [IncomingMessage];
      const said = (await json(answer)) as { readonly status: string; readonly data: T };
      assert.deepEqual([answer.statusCode, said.status], [200, 'success'], JSON.stringify(said));
      return said.data;
    }
    const lastHour = (): Form => {
      const end = Math.ceil(Date.now() / 60_000) * 60;
      return { start: String(end - HOUR_SECONDS), end: String(end) };
    };
    const lists = (wanted: string, method: 'GET' | 'POST', path: string, form: Form = {}) =>
      eventually(
        () => ask(method, path, { ...lastHour(), limit: '40000', ...form }),
        (listed) => JSON.stringify(listed).includes(wanted),
      );

    it('passes its test, and takes the peer for a Prometheus', async () => {
      const two = await ask('POST', 'query', { query: '1+1', time: '4' });
      assert.deepEqual(two, { resultType: 'scalar', result: [4, '2'] });
      const build = await ask<Form>('POST', 'status/buildinfo');
      assert.deepEqual([build['version'], build['features']], ['3.0.0', undefined]);
      assert.deepEqual(await ask('GET', 'rules'), { groups: [] });
      const inMs = { start: String(Date.now() - 1_800_000), end: String(Date.now()) };
      assert.deepEqual(await ask('GET', 'query_exemplars', { query: 'test', ...inMs }), []);
    });

    it('offers metrics, what they mean, their labels and the values of these', async () => {
      const all = { 'match[]': '{__name__!=""}' };
      await lists('"node_load1"', 'GET', 'label/__name__/values');
      await lists('"node_load1":[{"type":"gauge","help":"', 'GET', 'metadata');
      await lists('"instance"', 'POST', 'labels', all);
      await lists('"__name__":"node_load1"', 'POST', 'series', all);
      await lists('["node-exporter"]', 'GET', 'label/job/values', { 'match[]': 'node_load1' });
      assert.deepEqual(await ask('GET', 'label/U__a_2e_b/values', lastHour()), []);
      assert.ok(!(await ask<string[]>('POST', 'labels')).includes('__namespace_uid__'));
    });

    it('draws a panel', async () => {
      const query = 'count(node_load1{job=~"(node\\\\-exporter|other)", instance=~".*"})';
      await eventually(
        () => ask('POST', 'query_range', { query, ...lastHour(), step: '15', timeout: '60s' }),
        (drawn) => /^\{"resultType":"matrix",.*\[\d+,"3"\]/.test(JSON.stringify(drawn)),
      );
    });
  });
});
