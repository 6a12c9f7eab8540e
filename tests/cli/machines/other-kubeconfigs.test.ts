// Which kubeconfigs stand in the way of a new cluster.

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createApiAuthority } from '../../../actors/zone/pki/x509-authority.ts';
import { currentCluster } from '../../../cli/machines/current-cluster.ts';
import { unreachablePeer } from '../../../cli/shell/failure.ts';
import type { Terminal } from '../../../cli/shell/terminal.ts';
import { SYSTEM_PORTS } from '../../../cli/client/command-ports.ts';
import type { ApiTransport } from '../../../cli/client/api-transport.ts';
import { rootCertificates } from 'node:tls';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

function kubeconfig(
  clusters: Readonly<Record<string, object>>,
  user: object = { token: 'secret' },
): string {
  const names = Object.keys(clusters);
  return JSON.stringify({
    'current-context': names[0],
    clusters: names.map((name) => ({ name, cluster: clusters[name] })),
    contexts: names.map((name) => ({ name, context: { cluster: name, user: 'user' } })),
    users: [{ name: 'user', user }],
  });
}

const offline = {
  send: () => Promise.reject(unreachablePeer('offline')),
  close: () => undefined,
} as unknown as ApiTransport;

describe('the cluster to which machines are added', () => {
  const DESKTOP = { server: 'https://127.0.0.1:26443' };
  const HOSTED = {
    server: 'https://work.test',
    'certificate-authority-data': base64(rootCertificates[0]!),
  };
  let skein: object;
  let home: string;

  before(async () => {
    const { certificate } = await createApiAuthority('skein-1', {
      notBeforeMs: 0,
      notAfterMs: 1_000,
    });
    skein = { server: 'https://127.0.0.1:6443', 'certificate-authority-data': base64(certificate) };
  });
  beforeEach(() => void (home = mkdtempSync(join(tmpdir(), 'skein-laptop-'))));
  afterEach(() => rmSync(home, { recursive: true }));

  function find(
    files: Readonly<Record<string, string>>,
    environment: Terminal['environment'] = {},
  ): Promise<unknown> {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(home, path)), { recursive: true });
      writeFileSync(join(home, path), text);
    }
    const ports = { ...SYSTEM_PORTS, createTransport: () => offline };
    const terminal = { home, directory: home, environment, isRoot: false, ports } as Terminal;
    const openCluster = (): Promise<never> => Promise.reject(unreachablePeer('offline'));
    return currentCluster(terminal, { kubeconfig: undefined, isPeerNamed: false, openCluster });
  }

  it('is a new one beside the kubeconfigs of other clusters, whose programs do not run', async () => {
    const exec = { command: 'touch', args: [join(home, 'ran')] };
    for (const text of [
      '',
      'contexts: []',
      kubeconfig({ DESKTOP }),
      kubeconfig({ HOSTED, DESKTOP }, { exec }),
    ])
      assert.equal(await find({ '.kube/config': text, '.skein/kubeconfig': '' }), undefined, text);
    assert.equal(existsSync(join(home, 'ran')), false);
  });

  it('is never a new one while a Skein cluster is unreachable', async () => {
    await assert.rejects(
      find({ '.kube/config': kubeconfig({ skein }) }),
      /cannot be used: offline/,
    );
    await assert.rejects(
      find({ '.kube/config': kubeconfig({ DESKTOP, skein }) }),
      /--context skein/,
    );
    await assert.rejects(
      find(
        { other: kubeconfig({ DESKTOP }), '.kube/config': kubeconfig({ skein }) },
        { KUBECONFIG: 'other' },
      ),
      /--kubeconfig \S+.kube.config --context skein/,
    );
  });

  it('is not a new one while a credential, or a cluster that may be of Skein, is unreachable', async () => {
    await assert.rejects(find({}, { SKEIN_CREDENTIAL: 'text' }), /cluster of SKEIN_CREDENTIAL/);
    await assert.rejects(
      find({ '.kube/config': kubeconfig({ published: { server: 'https://cluster.test' } }) }),
      /--kubeconfig \S+\.skein\/kubeconfig, which later commands find/,
    );
  });
});
