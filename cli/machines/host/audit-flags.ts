// The flags of `up` and `join` about the audit log, with Kubernetes' names where it has such flags.

import { join, resolve } from 'node:path';
import type { HostOptions } from '../../../actors/index.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { Arguments, FlagDefinitions } from '../../shell/flags.ts';
import type { Terminal } from '../../shell/terminal.ts';

export const auditFlags: FlagDefinitions = {
  'audit-policy': {
    value: 'FILE',
    help: 'audit policy file (audit.k8s.io/v1)',
  },
  'audit-log': { value: 'FILE', help: 'audit log file (default: audit.log in the data directory)' },
  'audit-log-maxsize': {
    value: 'MB',
    help: 'size at which the audit log is rotated (default: 100)',
  },
  'audit-log-maxage': { value: 'DAYS', help: 'how long rotated audit logs are kept (default: 30)' },
  'audit-log-maxbackup': {
    value: 'COUNT',
    help: 'how many rotated audit logs are kept (default: 10)',
  },
  'audit-webhook': {
    value: 'FILE',
    help: 'kubeconfig of a webhook for audit events (default: none)',
  },
};

const DAY_MS = 86_400_000;

/** The audit options; undefined without an audit policy. Throws a usage error. */
export function auditOf(
  args: Arguments,
  { directory }: Pick<Terminal, 'directory'>,
  dataDirectory: string,
): HostOptions['audit'] {
  const policy = args.text('audit-policy');
  const given = Object.keys(auditFlags).filter((flag) => args.text(flag) !== undefined);
  if (policy === undefined) {
    if (given.length === 0) return undefined;
    throw wrongUsage(`--${given[0]} needs --audit-policy FILE, which defines what is recorded.`);
  }
  const path = args.text('audit-log');
  const webhook = args.text('audit-webhook');
  const file = {
    path: path === undefined ? join(dataDirectory, 'audit.log') : resolve(directory, path),
    sizeBytes: (args.count('audit-log-maxsize') || 100) * 1024 * 1024,
    ageMs: (args.count('audit-log-maxage') ?? 30) * DAY_MS,
    count: args.count('audit-log-maxbackup') ?? 10,
  };
  return {
    policy: resolve(directory, policy),
    // With only a webhook configured, no file is written.
    ...(webhook === undefined || path !== undefined ? { file } : {}),
    ...(webhook === undefined ? {} : { webhook: resolve(directory, webhook) }),
  };
}
