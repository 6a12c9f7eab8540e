// Skein's clients against the real programs: tinyproxy, Pebble and Alertmanager.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { repeatedNotification } from '../../actors/zone/health/alertmanager-repeats.ts';
import { notificationOf, testNotification } from '../../actors/zone/health/notification.ts';
import { createNotificationSender } from '../../actors/zone/health/receivers/send-notification.ts';
import type { AcmeAccess } from '../../actors/zone/ingress/acme/acme-client.ts';
import { createHttpsAcmeClient } from '../../actors/zone/ingress/acme/https-acme-client.ts';
import {
  bypassProxyFor,
  callExternal,
  createSystemClock,
  ok,
  unwrap,
} from '../../runtime/index.ts';
import { createAuthority, type Issued } from '../actors/api/certificates.ts';
import { withCleanEnvironment } from '../clean-environment.ts';
import { createService, type Service } from '../containerd/service-process.ts';
import { missingPackages } from '../debian-packages.ts';
import { loopbackServers } from '../loopback-servers.ts';
import { needsRoot, skipBecause } from '../skip-because.ts';
import { somePorts } from '../some-ports.ts';
import { eventually } from '../until.ts';

const PACKAGES = [
  { name: 'tinyproxy-bin', holds: '/usr/bin/tinyproxy' },
  { name: 'pebble', holds: '/usr/bin/pebble' },
  { name: 'prometheus-alertmanager', holds: '/usr/bin/prometheus-alertmanager' },
];

describe('external services', () => {
  withCleanEnvironment();
  const serve = loopbackServers();
  const clock = createSystemClock();
  const { signal } = new AbortController();
  const services: Service[] = [];
  let directory = '';
  let ca: string;
  let identity: Issued;
  let proxy: string;

  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const start = async (script: string, readyLine: string): Promise<Service> => {
    const command = ['unshare', '--mount', 'sh', '-c', `${script} >&2`];
    const service = createService({ command, readyLine, logFile: join(directory, 'log') });
    services.push(service);
    await service.start();
    return service;
  };

  before(async function () {
    needsRoot(this);
    skipBecause(this, 'external services', missingPackages(PACKAGES));
    directory = mkdtempSync(join(tmpdir(), 'skein-services-'));
    const authority = await createAuthority();
    ca = authority.certificate;
    identity = await authority.issue('CN=service', 'server', ['service.test', '127.0.0.1']);
    const [port] = await somePorts(1);
    proxy = `127.0.0.1:${port}`;
    // Only the proxy can resolve this name.
    const hosts = file('hosts', '127.0.0.1 service.test\n');
    const config = file(
      'proxy',
      `Listen 127.0.0.1\nPort ${port}\nTimeout 60\nMaxClients 50\nBasicAuth anna pass.word\n`,
    );
    await start(
      `mount --bind ${hosts} /etc/hosts && exec tinyproxy -d -c ${config}`,
      'Accepting connections',
    );
  });
  after(async () => {
    for (const service of services) await service.kill();
    if (directory !== '') rmSync(directory, { recursive: true });
  });

  it('are reached through a proxy that wants a password, over HTTP and HTTPS', async () => {
    for (const tls of [undefined, identity]) {
      const { port } = await serve((request, response) => request.pipe(response), tls);
      const url = new URL(`${tls ? 'https' : 'http'}://service.test:${port}/a?b=c`);
      const variable = tls ? 'https_proxy' : 'HTTP_PROXY';
      const post = () => callExternal(url, { method: 'POST', body: 'hello', extraCa: ca });
      process.env[variable] = `http://anna:pass%2Eword@${proxy}`;
      assert.equal((await post()).body.toString(), 'hello');
      process.env[variable] = proxy;
      await assert.rejects(post(), /through the proxy 127.* 407 .*check the user and password/);
    }
  });

  it("are reached directly at the cluster's own addresses", async () => {
    const { port } = await serve((_request, response) => response.end());
    process.env['HTTP_PROXY'] = proxy;
    // The wildcard address leads to this machine, but is not exempt as loopback is.
    const get = () => callExternal(new URL(`http://0.0.0.0:${port}`), {});
    await assert.rejects(get(), /407/);
    const remove = bypassProxyFor(() => ['0.0.0.0/32']);
    assert.equal((await get().finally(remove)).status, 200);
  });

  it('include an ACME server behind the proxy that requires an external account binding', async () => {
    const [port] = await somePorts(1);
    const binding = { keyId: 'kid-1', hmacKey: Buffer.alloc(32, 0xfb).toString('base64url') };
    const pebble = {
      listenAddress: `127.0.0.1:${port}`,
      certificate: file('crt', identity.certificate),
      privateKey: file('key', identity.key),
      externalAccountBindingRequired: true,
      externalAccountMACKeys: { [binding.keyId]: binding.hmacKey },
    };
    const config = file('pebble', JSON.stringify({ pebble }));
    await start(
      `PEBBLE_VA_ALWAYS_VALID=1 PEBBLE_VA_NOSLEEP=1 exec pebble -config ${config}`,
      'Listening on',
    );
    await eventually(
      () => callExternal(new URL(`https://127.0.0.1:${port}/dir`), { ca }),
      () => true,
    );
    process.env['HTTPS_PROXY'] = `anna:pass.word@${proxy}`;
    const client = createHttpsAcmeClient(clock);
    const key = client.createKey();
    const order = async (more: Partial<AcmeAccess>) => {
      const access = { server: `https://service.test:${port}/dir`, email: undefined, ca, ...more };
      return unwrap(
        await client.order(access, key, ['shop.test'], async () => ok(undefined), signal),
      );
    };
    await assert.rejects(order({ ca: undefined }), /trust store/);
    await assert.rejects(order({}), /requires an external account binding/);
    await assert.rejects(order({ binding: { ...binding, hmacKey: 'AAAA' } }), {
      code: 'forbidden',
    });
    assert.ok(new X509Certificate((await order({ binding })).chain).checkHost('shop.test'));
    // The account exists now, so the binding is no longer needed.
    await order({});
  });

  it('include an Alertmanager, which has the alerts again after a restart and a repeat', async () => {
    const [port] = await somePorts(1);
    const config = file('am.yaml', 'route: {receiver: none}\nreceivers: [{name: none}]\n');
    const flags = `--config.file=${config} --storage.path=${directory}/am --cluster.listen-address=`;
    const service = await start(
      `exec prometheus-alertmanager ${flags} --web.listen-address=127.0.0.1:${port}`,
      'Listening on',
    );
    const url = new URL(`http://127.0.0.1:${port}/api/v2/alerts`);
    const count = async () =>
      (JSON.parse((await callExternal(url, {})).body.toString()) as []).length;
    const receiver = { name: 'am', type: 'alertmanager', url, to: [], from: '' } as const;
    const source = { cluster: 'office', dashboard: 'https://one.test/ui/' };
    const first = testNotification(source, 'anna', Date.now() - 5_000);
    const notify = createNotificationSender(clock);
    unwrap(await notify(receiver, first, signal));
    assert.equal(await count(), 1);
    await service.kill();
    await service.start();
    assert.equal(await count(), 0);

    const { id, alert } = first.alerts[0]!;
    const snapshot = {
      firing: new Map([[id, alert]]),
      deliveries: new Map([[id, { alert, by: { am: { atMs: 0, severity: alert.severity } } }]]),
      isSilenced: () => false,
      aloneMs: new Map(),
    };
    const repeat = async (...args: Parameters<typeof repeatedNotification>) => {
      const notice = notificationOf(repeatedNotification(...args)!, source, [], Date.now());
      unwrap(await notify(receiver, notice, signal));
      return count();
    };
    assert.equal(await repeat('am', snapshot, []), 1);
    const resolved = [{ id, alert, endedMs: Date.now() - 1_000 }];
    assert.equal(await repeat('am', { ...snapshot, firing: new Map() }, resolved), 0);
  });
});
