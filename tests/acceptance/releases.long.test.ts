// The first tutorial on other releases than first-cluster.test.ts has: Debian 12, and the programs of Debian unstable.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import { debianImage, FROM_UNSTABLE } from './debian-image.ts';
import { followFirstTutorial, MACHINES } from './first-tutorial.ts';
import { shell } from './shell.ts';
import { useSite } from './site-fixture.ts';

const GUARDED_SERVER = `skein apply -f - <<'EOF'
{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: guarded },
  spec: { podSelector: { matchLabels: { run: guarded } },
    ingress: [{ from: [{ podSelector: { matchLabels: { run: friend } } }] }] } }
EOF
for name in guarded friend stranger; do skein run $name --image nginx; done
skein expose pod guarded --port 80`;

describe('Debian 12', function () {
  const site = useSite(this, MACHINES, { isBare: true, hasSsh: true, release: 'debian-12' });

  it('runs the first tutorial', () => followFirstTutorial(site()));
});

describe('the newest containerd, runc, nftables and HAProxy of Debian unstable', function () {
  const site = useSite(this, MACHINES, { isBare: true, hasSsh: true, release: 'unstable' });

  it('run the first tutorial', async () => {
    await followFirstTutorial(site());
    const { repository } = await debianImage('debian-13');
    for (const name of FROM_UNSTABLE) {
      const version = await site().machine('m1').run(`dpkg-query -W -f '\${Version}' ${name}`);
      process.stdout.write(`    ${name} ${version}\n`);
      const stable = `$(dpkg-deb --field ${name}_*.deb Version)`;
      await shell(`dpkg --compare-versions '${version}' gt ${stable}`, { cwd: repository });
    }
  });

  it('enforce a NetworkPolicy', async () => {
    const m1 = site().machine('m1');
    await m1.run(GUARDED_SERVER);
    const fetchFrom = async (pod: string): Promise<string> =>
      (await m1.tryRun(`skein exec ${pod} -- timeout 3 wget -O - http://guarded/`)).output;
    await eventually(
      () => fetchFrom('friend'),
      (output) => output.includes('Welcome to nginx'),
    );
    const refusal = await eventually(
      () => fetchFrom('stranger'),
      (output) => output.includes('Connecting to guarded'),
    );
    assert.doesNotMatch(refusal, /Welcome to nginx/);
  });
});
