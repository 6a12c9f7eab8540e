// The properties of this machine that matter for its containers: masked paths, the cgroup version, and SELinux.

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isUnified } from '../keeper/cgroup.ts';
import type { EngineMachine } from './container-request.ts';

/** The same files that Kubernetes hides. */
const HIDDEN = [
  '/proc/asound',
  '/proc/acpi',
  '/proc/interrupts',
  '/proc/kcore',
  '/proc/keys',
  '/proc/latency_stats',
  '/proc/timer_list',
  '/proc/timer_stats',
  '/proc/sched_debug',
  '/proc/scsi',
  '/sys/firmware',
  '/sys/devices/virtual/powercap',
];
/** This file exists only while SELinux is enabled, in enforcing or permissive mode. */
const SELINUX = '/sys/fs/selinux/enforce';
const PROCESSORS = '/sys/devices/system/cpu';

export const readEngineMachine = (): EngineMachine => ({
  hiddenPaths: [...HIDDEN, ...thermalThrottlePaths()],
  hasUnifiedGroups: isUnified(),
  hasSelinux: existsSync(SELINUX),
});

/** Thermal throttling counters are a side channel between containers. Not every machine has them. */
function thermalThrottlePaths(): readonly string[] {
  if (!existsSync(PROCESSORS)) return [];
  return readdirSync(PROCESSORS)
    .filter((name) => /^cpu\d+$/.test(name))
    .map((name) => join(PROCESSORS, name, 'thermal_throttle'))
    .filter((path) => existsSync(path));
}
