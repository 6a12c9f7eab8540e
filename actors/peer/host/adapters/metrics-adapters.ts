// Chooses the directory and the disk budget for this machine's metrics.

import { statfsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { nodeDisk } from '../../../../consensus/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import { directoryUsage } from '../../../node/containers/volumes/disk/directory-usage.ts';
import { scrapeByHttp } from '../../../node/metrics/scrape/http-scrape.ts';
import {
  createClaimMeter,
  measureMachine,
} from '../../../node/metrics/telemetry/exporters/measure-machine.ts';
import type { MetricsPorts } from '../../peer-ports.ts';
import type { HostOptions } from '../host-options.ts';

/** The default budget is this fraction of the file system, within limits that suit small and large disks. */
const SHARE = 0.02;
const LEAST_BYTES = 64 * 1024 ** 2;
const DEFAULT_LIMIT_BYTES = 1.5 * 1024 ** 3;

/** Undefined if the budget is zero. Existing metrics are then deleted. */
export function hostMetrics(
  directory: string,
  { dataDirectory, metricsBudgetBytes }: HostOptions,
  clock: Clock,
): MetricsPorts | undefined {
  if (metricsBudgetBytes === 0) {
    // What is left now is deleted at the next start.
    rm(directory, { recursive: true, force: true }).catch(() => undefined);
    return undefined;
  }
  return {
    disk: nodeDisk(),
    directory,
    budgetBytes: metricsBudgetBytes ?? usualBudget(dataDirectory),
    scrape: scrapeByHttp,
    measureMachine,
    measureClaims: createClaimMeter(directoryUsage, clock),
  };
}

function usualBudget(directory: string): number {
  const { blocks, bsize } = statfsSync(directory);
  return Math.min(DEFAULT_LIMIT_BYTES, Math.max(LEAST_BYTES, blocks * bsize * SHARE));
}
