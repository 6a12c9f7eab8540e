// Nomad in the comparison: three servers that are clients too, with the Docker driver.

import { join } from 'node:path';
import { launch, write } from '../../conformance/kubelet/kubernetes-programs.ts';
import type { Machine } from '../../containerd/machine.ts';
import { expectDocker, hostOf, startDocker } from './docker.ts';
import { untilSucceeds } from './observer.ts';
import { runOn, type Orchestrator, type Workload } from './orchestrator.ts';

/** Nomad must ask nothing outside its machines: no cloud's metadata, no Consul, no Vault, and no server of updates. */
const UNWANTED_FINGERPRINTS = 'env_aws,env_gce,env_azure,env_digitalocean,consul,vault';

const configOf = (machine: Machine, all: readonly Machine[], disk: string): string => `
name = "m${all.indexOf(machine) + 1}"
data_dir = "${disk}"
disable_update_check = true
advertise {
  http = "${machine.address}"
  rpc = "${machine.address}"
  serf = "${machine.address}"
}
consul {
  auto_advertise = false
  server_auto_join = false
  client_auto_join = false
}
server {
  enabled = true
  bootstrap_expect = ${all.length}
  server_join {
    retry_join = ${JSON.stringify(all.map(({ address }) => address))}
    retry_interval = "1s"
  }
  default_scheduler_config { scheduler_algorithm = "spread" }
}
client {
  enabled = true
  options = {
    "fingerprint.denylist" = "${UNWANTED_FINGERPRINTS}"
    "driver.allowlist" = "docker"
  }
}
plugin "docker" {
  config { endpoint = "${hostOf(machine)}" }
}
`;

/** As in a Deployment of 30 with the default strategy, eight are replaced at a time, and without a pause. */
function jobOf(machine: Machine, { name, replicas, mark }: Workload): object {
  const task = {
    Name: 'main',
    Driver: 'docker',
    KillTimeout: 1e9,
    Resources: { CPU: 10, MemoryMB: 32 },
    Config: { image: machine.image('busybox:1'), args: ['sleep', mark] },
  };
  const group = {
    Name: name,
    Count: replicas,
    EphemeralDisk: { SizeMB: 101 },
    Update: { MaxParallel: 8, MinHealthyTime: 0 },
    Tasks: [task],
  };
  return { Job: { ID: name, TaskGroups: [group] } };
}

/** `nomad` is the path of the program. */
export function nomadOrchestrator(nomad: string): Orchestrator {
  expectDocker();
  return {
    needsPodRoutes: false,
    start: async (machines, disk) => {
      for (const [index, machine] of machines.entries()) {
        await startDocker(machine);
        await runOn(machine, ['ip', 'route', 'add', 'unreachable', '169.254.0.0/16']);
        const config = write(
          machine,
          'nomad.hcl',
          configOf(machine, machines, join(disk[index]!, 'nomad')),
        );
        launch(machine, [nomad, 'agent'], { config });
      }
      await untilSucceeds(async () => {
        const nodes = await runOn(machines[0]!, [nomad, 'node', 'status']);
        if (nodes.match(/ ready$/gm)?.length !== machines.length) throw new Error(nodes);
      });
    },
    deploy: async (machine, workload) => {
      const job = write(machine, 'job.json', jobOf(machine, workload));
      await runOn(machine, [nomad, 'job', 'run', '-detach', '-json', job]);
    },
    cleanUp: async () => undefined,
  };
}
