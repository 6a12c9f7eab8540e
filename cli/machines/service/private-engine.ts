// A private containerd instance, for machines whose system containerd cannot run pods. The two share only the binary.

import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { PRIVATE_ENGINE_SOCKET, removeDirectory } from '../../../actors/index.ts';
import { OPEN_FILES_SETTING } from './engine-limits.ts';
import { CONFIGURATION_DIRECTORY } from './installation-record.ts';
import { findProgram, versionOf } from './machine-programs.ts';
import { ENVIRONMENT_FILE } from './service-environment.ts';
import { removeUnit, systemctl, unitFile } from './systemd.ts';

export const PRIVATE_ENGINE_UNIT = 'skein-containerd.service';
const CONFIGURATION = `${CONFIGURATION_DIRECTORY}/containerd.toml`;
const ROOT = '/var/lib/skein-containerd';
const STATE = dirname(PRIVATE_ENGINE_SOCKET);

/** containerd 2.1 replaces `bin_dir` with `bin_dirs`. */
const pluginSetting = (plugins: string, version = '1.'): string =>
  /^(1|2\.0)\./.test(version) ? `bin_dir = "${plugins}"` : `bin_dirs = ["${plugins}"]`;

/** The configuration is in format version 2, which containerd 2 reads as well. */
export const privateEngineConfiguration = (
  version: string | undefined,
  plugins: string,
  usesSystemd: boolean,
): string => `# The containerd of Skein. \`skein install\` keeps your changes to this file.
version = 2
root = "${ROOT}"
state = "${STATE}"

[grpc]
address = "${PRIVATE_ENGINE_SOCKET}"

[plugins."io.containerd.internal.v1.opt"]
path = "${ROOT}/opt"

[plugins."io.containerd.grpc.v1.cri".cni]
${pluginSetting(plugins, version)}
conf_dir = "${CONFIGURATION_DIRECTORY}/cni"

[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"

[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
Root = "${STATE}/runc"
SystemdCgroup = ${usesSystemd}
`;

const unit = (program: string): string => `[Unit]
Description=containerd for Skein
After=network.target local-fs.target
Before=skein.service

[Service]
Type=notify
EnvironmentFile=-${ENVIRONMENT_FILE}
ExecStartPre=-/sbin/modprobe overlay
ExecStart=${program} --config ${CONFIGURATION}
Restart=always
RestartSec=2
# Containers outlive a restart of the engine.
KillMode=process
Delegate=yes
OOMScoreAdjust=-999
TasksMax=infinity
${OPEN_FILES_SETTING}

[Install]
WantedBy=multi-user.target
`;

export const hasPrivateEngine = (): boolean => existsSync(unitFile(PRIVATE_ENGINE_UNIT));

/** `program` is the path of containerd. Throws if systemd cannot start it. */
export async function startPrivateEngine(program: string): Promise<void> {
  if (!existsSync(CONFIGURATION)) {
    const plugins = dirname(findProgram('ptp') ?? '/opt/cni/bin/ptp');
    const hasCgroup2 = existsSync('/sys/fs/cgroup/cgroup.controllers');
    mkdirSync(CONFIGURATION_DIRECTORY, { recursive: true });
    const version = await versionOf(program, '--version');
    writeFileSync(CONFIGURATION, privateEngineConfiguration(version, plugins, hasCgroup2));
  }
  writeFileSync(unitFile(PRIVATE_ENGINE_UNIT), unit(program));
  await systemctl('daemon-reload');
  await systemctl('enable', '--now', PRIVATE_ENGINE_UNIT);
}

/** Removes the private containerd with its images. Remove its pods first. */
export async function removePrivateEngine(): Promise<void> {
  await removeUnit(PRIVATE_ENGINE_UNIT);
  for (const directory of [STATE, ROOT]) await removeDirectory(directory);
  rmSync(CONFIGURATION, { force: true });
}
