// Opens the audit log that a peer was started with: its policy, and the sinks for its events.

import { readFileSync } from 'node:fs';
import {
  asSkeinError,
  SkeinError,
  unwrap,
  type Clock,
  type Logger,
} from '../../../../runtime/index.ts';
import { parseAuditPolicy } from '../audit-policy.ts';
import type { AuditRecorder } from '../audit-trail.ts';
import { createAuditFile, type AuditFileOptions } from './audit-file.ts';
import { createAuditWebhook } from './audit-webhook.ts';
import { readWebhookAccess } from './webhook-access.ts';

export interface AuditOptions {
  /** The path of a policy. */
  readonly policy: string;
  readonly file?: AuditFileOptions;
  /** The path of a file in the format of a kubeconfig. */
  readonly webhook?: string;
}

function read<T>(path: string, take: (path: string) => T): T {
  try {
    return take(path);
  } catch (error) {
    const { message } = asSkeinError(error);
    throw new SkeinError('invalid', `cannot use ${path} for the audit log: ${message}`, { path });
  }
}

/** Throws `invalid` for a policy or another file that cannot be used. */
export function openAudit(
  { policy, file, webhook }: AuditOptions,
  clock: Clock,
  log: Logger,
): AuditRecorder & { readonly close: () => Promise<void> } {
  const parsed = read(policy, (path) => {
    return unwrap(parseAuditPolicy(readFileSync(path, 'utf8')));
  });
  const sinks = [
    ...(file === undefined ? [] : [read(file.path, () => createAuditFile(file, clock, log))]),
    ...(webhook === undefined
      ? []
      : [createAuditWebhook(read(webhook, readWebhookAccess), clock, log)]),
  ];
  return {
    policy: parsed,
    write: (event) => {
      for (const sink of sinks) sink.write(event);
    },
    close: async () => {
      await Promise.all(sinks.map((sink) => sink.close()));
    },
  };
}
