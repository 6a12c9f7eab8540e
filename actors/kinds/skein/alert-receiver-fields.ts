// The fields of AlertReceiver: where the zone sends alerts, and how.

import type { Condition, ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';

export type ReceiverType = 'webhook' | 'ntfy' | 'slack' | 'email' | 'alertmanager' | 'heartbeat';
export type AlertSeverity = 'warning' | 'critical';

export interface AlertReceiverSpec {
  /** The protocol that the receiver speaks. */
  type?: ReceiverType;
  /** Where notifications are sent. May be in the Secret instead. */
  url?: string;
  /** NAMESPACE/NAME of the Secret with `url`, `token`, `username`, `password` or `ca.crt`, as the receiver needs them. */
  secret?: string;
  /** The minimum severity of the alerts that the receiver gets. */
  severity?: AlertSeverity;
  /** Whether notifications quote the logs of containers, which may contain secrets. */
  withLogs?: boolean;
  /** The addresses that get e-mail. */
  to?: string[];
  /** The sender of e-mail; absent: the first address in `to`. */
  from?: string;
}

export interface AlertReceiverStatus {
  conditions?: Condition[];
}

export interface AlertReceiver {
  apiVersion?: 'skein.dev/v1';
  kind?: 'AlertReceiver';
  metadata?: ObjectMeta;
  spec?: AlertReceiverSpec;
  status?: AlertReceiverStatus;
}
