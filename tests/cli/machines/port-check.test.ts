// What `skein machines add` finds out about ports before it installs anything, on machines that only answer its scripts.

import assert from 'node:assert/strict';
import { addressFlags } from '../../../cli/machines/add-plan.ts';
import type { Inspected } from '../../../cli/machines/inspection.ts';
import type { PortCheck } from '../../../cli/machines/port-check.ts';
import { portNotes, runPreflight } from '../../../cli/machines/preflight.ts';
import { parsePassedFlags } from '../../../cli/machines/service/service-flags.ts';
import type { Connections } from '../../../cli/machines/ssh.ts';
import type { Terminal } from '../../../cli/shell/terminal.ts';

const DENYING_IPTABLES = `@iptables
*filter
:INPUT ACCEPT [0:0]
-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT
-A INPUT -j REJECT --reject-with icmp-host-prohibited
COMMIT
`;

interface Network {
  readonly passes: (from: string, host: string, port: number) => boolean;
  readonly firewall?: string;
  readonly canListen?: boolean;
  readonly opensFirewalls?: boolean;
}

function machineOf(
  number: number,
  { passes, firewall = '', canListen = true }: Network,
): Inspected {
  const name = `m${number}`;
  const run = async (script: string): Promise<string> => {
    if (script.startsWith('systemd-run')) return canListen ? 'listening\n' : '';
    if (script.includes('systemctl stop')) return canListen ? 'stopped\n' : '';
    if (script.includes('iptables-save')) return firewall;
    return [...script.matchAll(/tcp\/([\d.]+)\/(\d+).*(reached \d+)/g)]
      .flatMap(([, host, port, line]) => (passes(name, host!, Number(port)) ? line : []))
      .join('\n');
  };
  const localAddress = `100.64.0.${number}`;
  return {
    remote: { destination: `root@${name}`, reachedAt: localAddress, localAddress, run },
    hostname: name,
    architecture: 'x64',
    digest: undefined,
    addresses: [`192.168.${number}.20`, localAddress],
    routedAddress: `192.168.${number}.20`,
    usedPorts: [],
    isCheckingPorts: false,
    hasService: false,
    unit: undefined,
    peer: undefined,
  };
}

async function preflight(network: Network, joining: PortCheck['joining']['peers'] = []) {
  const machines = [1, 2, 3].map((number) => machineOf(number, network));
  const founder = joining.length === 0 ? machines[0] : undefined;
  const check: PortCheck = {
    machines,
    portsOf: () => ({ mesh: 7460, api: 6443, servesIngress: true }),
    founder,
    joining: { machines: founder === undefined ? machines : [], peers: joining },
    entry: founder,
  };
  const connections = {
    reaches: async ({ host, port }) => network.passes('laptop', host, port),
  } as Connections;
  const terminal = { isInteractive: false } as Terminal;
  const found = await runPreflight(terminal, check, {
    connections,
    opensFirewalls: network.opensFirewalls === true,
  });
  const flags = addressFlags(
    machines[0]!,
    parsePassedFlags([]),
    found.commonAddresses(machines[0]!),
  );
  return { notes: portNotes(check, found.closed), flags };
}

describe('the check of ports', () => {
  it('says nothing if all are open, or if a machine cannot listen', async () => {
    assert.deepEqual(await preflight({ passes: () => true }), { notes: [], flags: [] });
    assert.deepEqual(await preflight({ passes: () => false, canListen: false }), {
      notes: [],
      flags: [],
    });
  });

  it("names the provider's firewall once for all machines", () =>
    assert.rejects(
      preflight({ passes: () => false }),
      /Nothing was changed\.\nm1, m2, m3: It is not reached at TCP 7460 from other machines, nor at TCP 6443, 80 and 443 from this computer\. Allow .* provider.*\nThen run/,
    ));

  it("names the machine's own firewall, unless the command will open that", async () => {
    const network = { passes: () => false, firewall: DENYING_IPTABLES };
    await assert.rejects(preflight(network), /Its iptables denies that.*-- --open-firewall\n/);
    await preflight({ ...network, opensFirewalls: true });
  });

  it('only notes the ports without which the cluster still forms', async () => {
    const { notes } = await preflight({
      passes: (_, host, port) => port !== 80 && !/^100.64.0.3|^192.168.3/.test(host),
    });
    assert.deepEqual(
      notes.map((note) => note.split('. ')[0]),
      [
        'm1, m2: It is not reached at TCP 80 from this computer',
        'm3: It is not reached at TCP 7460 from other machines, nor at TCP 6443, 80 and 443 from this computer',
      ],
    );
  });

  it('needs one peer of a running zone', async () => {
    const peers = ['10.0.0.8', '10.0.0.9'].map((host) => ({ name: host, host, port: 7460 }));
    await preflight({ passes: (_, host) => host !== '10.0.0.8' }, peers);
    await assert.rejects(
      preflight({ passes: (from, host) => from !== 'm2' || !host.startsWith('10.0.') }, peers),
      /10.0.0.8, 10.0.0.9: It is not reached at TCP 7460 from m2/,
    );
  });

  it('gives a first machine its address in a VPN, if nobody reaches the other one', async () =>
    assert.deepEqual(await preflight({ passes: (_, host) => host.startsWith('100.') }), {
      notes: [],
      flags: ['--internal-ip=100.64.0.1'],
    }));
});
