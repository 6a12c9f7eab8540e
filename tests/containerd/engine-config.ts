// The configuration of containerd and its CNI plugins: everything is below one directory, and nothing is shared with
// the machine's own engine.

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { MachineNetwork } from './machine-network.ts';

const PLUGINS = '/usr/lib/cni';
/** With systemd, the engine uses the systemd cgroup driver, as on most machines. */
const HAS_SYSTEMD =
  existsSync('/run/systemd/system') && existsSync('/sys/fs/cgroup/cgroup.controllers');

/** Below a machine's directory. */
export const places = {
  socket: 'engine.sock',
  root: 'root',
  state: 'state',
  addresses: 'addresses',
} as const;

/** Writes all files; answers the one that containerd is started with. */
export function writeEngineConfig(directory: string, network: MachineNetwork): string {
  const at = (name: string): string => join(directory, name);
  mkdirSync(at('cni'));
  if (network.podRange !== undefined) writePodNetwork(at, network);
  const path = at('engine.toml');
  writeFileSync(path, engineToml(at, network.registryPort));
  return path;
}

function writePodNetwork(at: (name: string) => string, network: MachineNetwork): void {
  const plugins = [
    {
      type: 'bridge',
      bridge: network.podBridge,
      isGateway: true,
      ipam: {
        type: 'host-local',
        ranges: [[{ subnet: network.podRange }]],
        routes: [{ dst: '0.0.0.0/0' }],
        dataDir: at(places.addresses),
      },
    },
    { type: 'portmap', capabilities: { portMappings: true } },
  ];
  const pods = { cniVersion: '0.4.0', name: 'pods', plugins };
  writeFileSync(at('cni/10-pods.conflist'), JSON.stringify(pods));
}

// The engine must not lower OOM scores if the machine lacks CAP_SYS_RESOURCE, as a test sandbox may.
const engineToml = (at: (name: string) => string, registryPort: number): string => `
version = 2
root = "${at(places.root)}"
state = "${at(places.state)}"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[grpc]
  address = "${at(places.socket)}"
[plugins."io.containerd.grpc.v1.cri"]
  restrict_oom_score_adj = true
  sandbox_image = "127.0.0.1:${registryPort}/pause:1"
  netns_mounts_under_state_dir = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "${PLUGINS}"
    conf_dir = "${at('cni')}"
  [plugins."io.containerd.grpc.v1.cri".containerd]
    default_runtime_name = "runc"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        Root = "${at('runc')}"
        SystemdCgroup = ${HAS_SYSTEMD}
`;
