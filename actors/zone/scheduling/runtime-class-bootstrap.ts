// Creates the RuntimeClass `process` once per zone. Pods that choose it run as processes of their machine.

import type { BootstrapObject } from '../duties/bootstrap-controller.ts';

const PROCESS_CLASS = 'process';

export const runtimeClassBootstrap: BootstrapObject<'RuntimeClass'> = {
  duty: 'runtime-class',
  key: '/skein/runtimes/founded',
  kind: 'RuntimeClass',
  name: PROCESS_CLASS,
  object: () => ({
    apiVersion: 'node.k8s.io/v1',
    kind: 'RuntimeClass',
    metadata: { name: PROCESS_CLASS },
    handler: PROCESS_CLASS,
  }),
};
