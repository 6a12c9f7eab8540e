// Creates the IngressClass `skein` once per zone. Ingresses without a class are served as long as it exists.

import { INGRESS_CLASS, INGRESS_CONTROLLER } from '../../objects/ingress/ingress-classes.ts';
import type { BootstrapObject } from '../duties/bootstrap-controller.ts';

export const ingressClassBootstrap: BootstrapObject<'IngressClass'> = {
  duty: 'ingress-class',
  key: '/skein/ingress/founded',
  kind: 'IngressClass',
  name: INGRESS_CLASS,
  object: () => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name: INGRESS_CLASS },
    spec: { controller: INGRESS_CONTROLLER },
  }),
};
