// The type of APIService, which the published declarations do not have.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';

export interface ApiServiceCondition {
  type: string;
  status: string;
  lastTransitionTime?: string;
  reason?: string;
  message?: string;
}

export interface APIService {
  apiVersion?: 'apiregistration.k8s.io/v1';
  kind?: 'APIService';
  metadata?: ObjectMeta;
  spec?: {
    group?: string;
    version?: string;
    groupPriorityMinimum: number;
    versionPriority: number;
    /** The extension API server of this group and version. Absent for a local APIService. */
    service?: { namespace?: string; name?: string; port?: number };
    /** PEM as base64. */
    caBundle?: string;
    insecureSkipTLSVerify?: boolean;
  };
  status?: { conditions?: ApiServiceCondition[] };
}
