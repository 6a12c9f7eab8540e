// `skein install` and `skein uninstall` where things go wrong: on `bare`, a minimal Debian, and on `docker`, whose
// containerd has the CRI plugin disabled. The tests build on each other.

import assert from 'node:assert/strict';
import type { Machine } from './machine.ts';
import { useSite } from './site-fixture.ts';
import { eventually } from '../until.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

const UNPACK = 'mkdir release; tar -xzf skein-*.tar.gz --strip-components=1 -C release';
const INSTALL = 'release/skein install';
const PROXY_PID = 'cat /run/skein/*/ingress/haproxy.pid';

/** Docker's package configures containerd this way, and its daemon makes the forward chain drop packets. */
const LIKE_DOCKER = `apt-get update
DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends containerd containernetworking-plugins \\
  ca-certificates iproute2 iptables nftables conntrack wireguard-tools haproxy \\
  rsync attr btrfs-progs drbd-utils e2fsprogs
echo 'disabled_plugins = ["cri"]' > /etc/containerd/config.toml
systemctl restart containerd
iptables -P FORWARD DROP; iptables -t nat -A OUTPUT -d 198.51.100.1 -j RETURN`;

/** Everything that Skein could leave behind. Logs, and the state of systemd and the shims' shared directory, may differ. */
const MACHINE_STATE = `
find / /usr -xdev \\( -path /var/log -o -path /var/lib/systemd -o -path /tmp \\) -prune -o -print | sort
find /run /dev/shm /sys/fs/cgroup -path /run/systemd -prune -o -ipath '*skein*' -print -o -path '/run/netns/*' -print
cat /etc/containerd/config.toml; systemctl show --property=MainPID containerd
ip -brief link; ip route show table all | grep -v fe80
nft list tables; iptables-save | grep -e '^-A' || true
cut -d' ' -f5 /proc/self/mountinfo
cat /proc/[0-9]*/comm 2>/dev/null | grep -vxE 'sh|cat|grep|sort|uniq' | sort | uniq -c
systemctl list-units --all --no-legend --plain '*skein*'`;

const APPLICATION = `skein ${ALLOW_MACHINES.join(' ')}
skein apply -f - <<'EOF'
{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: data },
  spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Mi } } } }
---
{ apiVersion: v1, kind: Pod, metadata: { name: stateful }, spec: { nodeSelector: { kubernetes.io/hostname: docker },
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }, { name: host, hostPath: { path: /srv } }],
  containers: [{ name: web, image: nginx,
    volumeMounts: [{ name: data, mountPath: /data }, { name: host, mountPath: /host, subPath: mine }] }] } }
EOF`;

const stateOf = async (machine: Machine): Promise<ReadonlySet<string>> =>
  new Set((await machine.run(MACHINE_STATE)).split('\n'));

async function untilPrinted(machine: Machine, script: string, pattern: RegExp): Promise<string> {
  const printed = async (): Promise<string> => (await machine.tryRun(script)).output;
  return eventually(printed, (output) => pattern.test(output));
}

async function assertRefused(machine: Machine, script: string, pattern: RegExp): Promise<void> {
  const { code, output } = await machine.tryRun(script);
  assert.notEqual(code, 0, output);
  assert.match(output, pattern);
}

describe('the installation of Skein', function () {
  const site = useSite(this, ['bare', 'docker'], { isBare: true });
  this.bail(true);
  let bare: Machine;
  let docker: Machine;
  let stateBefore: ReadonlySet<string>;
  before(async () => {
    [bare, docker] = [site().machine('bare'), site().machine('docker')];
    await Promise.all([bare.run(UNPACK), docker.run(`${UNPACK}\n${LIKE_DOCKER}`)]);
    await docker.run('mkdir /srv/mine; echo precious > /srv/mine/file');
    stateBefore = await stateOf(docker);
  });

  const join = async (address = '192.0.2.11'): Promise<string> =>
    `${INSTALL} ${address} --token ${(await bare.run('skein token create 2>/dev/null')).trim()}`;
  const containerOfWeb = (): Promise<string> =>
    bare.run(`skein get pod web -o 'jsonpath={.status.containerStatuses[0].containerID}'`);
  const untilStopped = async (): Promise<void> => {
    await untilPrinted(docker, 'systemctl show --property=ActiveState skein', /=inactive/);
    await untilPrinted(docker, 'ss -Hltn sport = 80 | wc -l', /^0$/m);
  };

  it('says why there is no container engine, and runs no pod as a process instead', async () => {
    await site().packageServer.kill();
    const output = await bare.run(INSTALL);
    await site().packageServer.start();
    assert.match(output, /apt-get failed:[\s\S]*Unable to locate package containerd/);
    assert.match(output, /No container engine works here.*`skein install` again/);
    await assertRefused(bare, 'skein doctor', /fault +bare cannot run images.*skein install/);
    await bare.run('skein run web --image nginx --port 80 --command -- nginx');
    await untilPrinted(bare, 'skein events', /pod\/web.*no container engine.*skein install/i);
  });

  it("waits for the package manager's lock, and then runs that pod", async () => {
    const hold = 'touch /tmp/locked; until [ -e /tmp/unlock ]; do sleep 0.1; done';
    const other = bare.run(
      `apt-get update; apt-get -y -o 'DPkg::Pre-Invoke::=${hold}' install libatomic1`,
    );
    await untilPrinted(bare, 'ls /tmp', /^locked$/m);
    const installed = bare.run(`${INSTALL} > /tmp/output`);
    await untilPrinted(bare, 'cat /tmp/output', /Waiting for another process to release the lock/);
    await Promise.all([bare.run('touch /tmp/unlock'), other, installed]);
    await untilPrinted(bare, 'skein get pod web', /1\/1 +Running/);
    await eventually(
      () => bare.tryRun('skein doctor'),
      ({ code }) => code === 0,
    );
  });

  it('applies changed flags, and keeps the previous installation running when a change fails', async () => {
    const container = await containerOfWeb();
    const changed = await bare.run(`${INSTALL} --label disk=ssd`);
    // The probe's pod must not get the address of the pod that outlived the restart.
    assert.match(changed, /skein up .*--label=disk=ssd[\s\S]*probe of bare: passed/);
    await assertRefused(bare, `${INSTALL} --zone other`, /zone default, not other.*\n.*runs again/);
    await assertRefused(bare, `${INSTALL} --name other`, /cannot be renamed/);
    await assertRefused(bare, `${INSTALL} 192.0.2.12 --token-file none`, /Cannot read the token/);
    assert.match(await bare.run('skein get nodes -l disk=ssd'), /^bare /m);
    assert.equal(await containerOfWeb(), container);
  });

  it("runs a containerd of its own beside Docker's", async () => {
    const output = await docker.run(INSTALL);
    assert.match(output, /Container engine: .* at \/run\/skein-containerd\/containerd\.sock/);
    assert.match(output, /probe of docker: passed/);
  });

  it('joins another cluster if its own was founded by mistake, but not if that is in use', async () => {
    const token = (await docker.run('skein token create 2>/dev/null')).trim();
    await assertRefused(
      bare,
      `${INSTALL} 192.0.2.12 --token ${token}`,
      /another cluster.*it has pods/,
    );
    await assertRefused(docker, await join('192.0.2.11:9'), /previous installation runs again/);
    assert.match(await docker.run('skein get nodes'), /^docker /m);
    assert.match(await docker.run(await join()), /probe of docker: passed/);
    await untilPrinted(bare, 'skein get nodes', /^docker +Ready/m);
  });

  it('stops the service and the proxy of a peer that leaves or is removed, and lets it join again', async () => {
    await bare.run(`skein expose pod web; skein create ingress web --rule 'shop.test/*=web:80'`);
    const fromOutside = (): Promise<string> =>
      bare.runInNetwork('curl -s -m 5 -H Host:shop.test 192.0.2.12 || true');
    for (const command of ['skein leave --peer docker', 'skein peers remove docker']) {
      await eventually(fromOutside, (page) => page.includes('Welcome to nginx'));
      // The next run of the peer has to find the proxy of this one.
      const proxy = await docker.run(PROXY_PID);
      await docker.run(INSTALL);
      assert.equal(await docker.run(PROXY_PID), proxy);
      await bare.run(command);
      await untilStopped();
      await assertRefused(docker, INSTALL, /skein install ADDRESS --token TOKEN/);
      assert.match(await docker.run(await join()), /probe of docker: passed/);
    }
    await eventually(fromOutside, (page) => page.includes('Welcome to nginx'));
  });

  it('repairs what a restart of release 0.2.0 has deleted: pod addresses and the files of the proxy', async () => {
    const reservation = `cat /run/skein/*/addresses/skein/$(skein get pod web -o 'jsonpath={.status.podIP}')`;
    const before = await bare.run(reservation);
    await bare.run(
      `systemctl stop skein; rm -r /run/skein/*/addresses /run/skein/*/ingress; ${INSTALL}`,
    );
    assert.equal(await bare.run(reservation), before);
    await bare.run(`skein create ingress new --rule 'new.test/*=web:80'`);
    await eventually(
      () => docker.runInNetwork('curl -s -m 5 -H Host:new.test 192.0.2.11 || true'),
      (page) => page.includes('Welcome to nginx'),
    );
  });

  it('is purged after a question, with its trash, which leaves the machine as it was before', async () => {
    const deploy = async (): Promise<void> => {
      await bare.run(APPLICATION);
      await untilPrinted(bare, 'skein get pod stateful', /1\/1 +Running/);
    };
    await deploy();
    await bare.run('skein exec stateful -- touch /data/file; skein delete pod/stateful pvc/data');
    await deploy();
    await untilPrinted(bare, 'skein volumes trash', /^default +data .* docker /m);
    await assertRefused(docker, 'skein uninstall --purge', /add --yes/);
    const answer = (word: string): string =>
      `echo ${word} | script -qec 'skein uninstall --purge' /dev/null`;
    await assertRefused(docker, answer('no'), /Nothing was changed/);
    assert.match(await docker.run(answer('yes')), /Type yes[\s\S]*Skein is removed/);
    const after = await stateOf(docker);
    const added = [...after].filter((line) => !stateBefore.has(line));
    const removed = [...stateBefore].filter((line) => !after.has(line));
    assert.deepEqual({ added, removed }, { added: [], removed: [] });
    assert.equal(await docker.run('cat /srv/mine/file'), 'precious\n');
  });

  it('removes the pods and the proxy of a peer whose data directory is missing, but only when confirmed', async () => {
    await bare.run('skein uninstall; rm -rf /var/lib/skein');
    await assertRefused(bare, INSTALL, /disk that is not mounted[\s\S]*add --yes/);
    assert.match(await bare.run('cat /proc/[0-9]*/comm || true'), /^(nginx|haproxy)$/m);
    await bare.run(`${INSTALL} --yes`);
    assert.doesNotMatch(await bare.run('cat /proc/[0-9]*/comm || true'), /^(nginx|haproxy)$/m);
  });

  it('is purged after a plain uninstall too, with the images in the containerd that it installed', async () => {
    const output = await bare.run('skein uninstall; skein uninstall --purge --yes');
    assert.match(output, /The packages that it installed stay.*: .*containerd/);
    const state = await bare.run(`${MACHINE_STATE}; ctr -n k8s.io images list -q`);
    const left = state
      .split('\n')
      .filter((line) => /skein|kubelet|containerd-shim|sha256:/.test(line));
    assert.deepEqual(
      left.filter((line) => !/^\/(root|usr\/bin|usr\/share)\//.test(line)),
      [],
    );
  });
});
