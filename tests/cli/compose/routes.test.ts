// The options of `x-skein` for a host, and the isolation of a project.

import assert from 'node:assert/strict';
import type { NetworkPolicySpec } from 'kubernetes-types/networking/v1.d.ts';
import type { Application } from '../../../cli/compose/translate/context.ts';
import { useComposeProject } from './compose-project.ts';
import { IDLE } from './compose-api.ts';
import { answerTo } from './served-routes.ts';
import { translate } from './translation.ts';

const withOptions = (options: object, keys: object = { expose: [80] }): Application =>
  translate(
    JSON.stringify({
      services: { web: { image: 'web', ...keys, 'x-skein': { host: 'a.test', ...options } } },
    }),
  );

describe('the host of a Compose service', () => {
  it('takes a password, an allow list, a timeout, a body size and redirects', () => {
    const app = withOptions({
      password: 'ann:pass:word',
      allow: ['10.0.0.0/8'],
      timeout: '2m',
      max_body: '1m',
      redirect: { 'www.a.test': 'a.test', 'old.test': 'https://a.test/new' },
    });
    assert.deepEqual([app.errors, app.warnings], [[], []]);
    assert.equal(
      answerTo(app, 'a.test/'),
      'https web:80 password from 10.0.0.0/8 timeout 120 body 1048576',
    );
    assert.equal(answerTo(app, 'www.a.test/x'), 'https web:80 301 https://a.test$request_uri');
    assert.equal(answerTo(app, 'old.test/x'), 'https web:80 301 https://a.test/new');
    assert.doesNotMatch(JSON.stringify(app), /pass:word/);
  });

  const REFUSED: readonly (readonly [object, object | undefined, RegExp])[] = [
    [{ password: 'secret' }, undefined, /password must be USER:PASSWORD/],
    [{ password: 'ann:' }, undefined, /neither may be empty/],
    [{ password: 'ann:$$9$$secret' }, undefined, /cannot check/],
    [{ password: [] }, undefined, /must name a user/],
    [{ allow: '10.0.0.0/33' }, undefined, /"10.0.0.0\/33", but must be an address/],
    [{ timeout: 'long' }, undefined, /"long", but must be a time/],
    [{ max_body: '-1' }, undefined, /must be a size/],
    [{ redirect: { 'b.test': 'https://$$host' } }, undefined, /without variables/],
    [
      { password: 'ann:secret', host: undefined },
      undefined,
      /password has no effect without `host`/,
    ],
    [{ password: 'ann:secret', tls: 'passthrough' }, undefined, /passed through/],
    [
      { password: 'ann:secret' },
      { ports: ['8080:80'] },
      /would bypass the password of https:..a.test: replace it with `expose: \[80\]`/,
    ],
    [
      { allow: '10.0.0.1' },
      { ports: ['127.0.0.1:8080:80', '8443:8443'] },
      /ports\[1\] may bypass the allow list/,
    ],
    [{ password: 'ann:secret', port: 80 }, { network_mode: 'host' }, /would bypass/],
  ];
  for (const [options, keys, message] of REFUSED) {
    it(`refuses ${JSON.stringify({ ...options, ...keys })}`, () => {
      const errors = withOptions(options, keys).errors.join();
      assert.match(errors, message);
      assert.doesNotMatch(errors, /secret/);
    });
  }

  it('allows a port of another protocol beside a password', () => {
    const ports = ['2222:22', { target: 2200, published: '2200', app_protocol: 'ssh' }];
    assert.deepEqual(withOptions({ password: 'ann:x', port: 80 }, { ports }).errors, []);
  });

  it('passes TLS and plain HTTP through to a proxy, which then publishes neither port', () => {
    const app = withOptions(
      { tls: 'passthrough' },
      { ports: ['80:8080', '443:8443', '443:8443/udp'] },
    );
    assert.deepEqual(
      app.services[0]!.routes.map(({ kind }) => kind),
      ['Ingress', 'Ingress'],
    );
    assert.equal(answerTo(app, 'a.test/.well-known/acme-challenge/x'), 'http web:8080');
    assert.equal(answerTo(app, 'a.test/.skein-tls-passthrough'), 'http web:8443');
  });

  it('names the port that it has chosen among several', () => {
    assert.match(
      withOptions({}, { ports: ['5044:5044', '9000:9000'] }).warnings.join(),
      /leads to port 5044, the first of 5044, 9000/,
    );
  });
});

describe('an isolated project', () => {
  it('admits only its own pods and the ingress proxy, and reaches no other pod', () => {
    const text =
      'x-skein: { isolate: true }\nservices: { web: { image: web, x-skein: { host: a.test, port: 80 } } }';
    const { prerequisites } = translate(text, {}, { podRanges: ['10.244.0.0/16'] }).services[0]!;
    const { ingress, egress } = prerequisites.find(({ kind }) => kind === 'NetworkPolicy')!
      .spec as unknown as NetworkPolicySpec;
    const own = {
      podSelector: {
        matchLabels: { 'skein.dev/compose-project': 'shop', 'network.skein.dev/default': 'true' },
      },
    };
    const proxy = {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'ingress-nginx' } },
    };
    assert.deepEqual(ingress, [{ from: [own] }, { from: [proxy] }]);
    assert.deepEqual(egress, [
      { to: [own] },
      {
        to: [
          { ipBlock: { cidr: '0.0.0.0/0', except: ['10.244.0.0/16'] } },
          { ipBlock: { cidr: '::/0' } },
        ],
      },
    ]);
  });
});

describe('a URL that would lose its protection', () => {
  const { define, attempt, api } = useComposeProject();

  it('is named, and refused if the protection was added by hand', async () => {
    const annotations = { 'nginx.ingress.kubernetes.io/allowlist-source-range': '10.0.0.0/8' };
    const service = (options: object): object => ({
      ...IDLE,
      'x-skein': { host: 'a.test', port: 80, ...options },
    });
    const applied = async (options: object): Promise<void> => {
      define({ web: service(options) });
      const manifests = (await attempt('up --dry-run -o yaml')).out;
      assert.equal((await api().skein(['apply', '-f', '-'], manifests)).code, 0);
    };
    await applied({ password: 'ann:x' });
    define({ web: service({}) });
    assert.match(
      (await attempt('up --dry-run')).err,
      /https:..a.test becomes open to everyone \(before: password\)/,
    );
    await applied({});
    await api().skein([
      'patch',
      'ingress',
      'web',
      '-n',
      'shop',
      '--type=merge',
      '-p',
      JSON.stringify({ metadata: { annotations } }),
    ]);
    define({ site: service({}) });
    const { code, err } = await attempt('up --dry-run');
    assert.deepEqual([code, /would lose the protection/.test(err)], [1, true], err);
  });
});

describe('a password that is added to a served host', () => {
  const { define, attempt, view } = useComposeProject();

  it('takes effect before the new version starts', async () => {
    const deploy = async (version: string, options: object): Promise<void> => {
      define({
        web: { ...IDLE, command: version, 'x-skein': { host: 'a.test', port: 80, ...options } },
      });
      const interruption = new AbortController();
      const stop = view().watch(['Ingress', 'Deployment'], ({ key }) => {
        written.push(key.kind);
        if (new Set(written).size === 2) interruption.abort();
      });
      await attempt('up', { interrupted: interruption.signal });
      stop();
    };
    const written: string[] = [];
    await deploy('one', {});
    assert.equal(written.splice(0)[0], 'Deployment');
    await deploy('two', { password: 'ann:secret' });
    assert.deepEqual(written.slice(0, 2), ['Ingress', 'Deployment']);
  });
});
