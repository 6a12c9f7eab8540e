// The types of scrape targets, and the port that scrapes them.

import type { Result } from '../../../../runtime/index.ts';
import type { Labels } from '../../../promql/labels.ts';

export interface ScrapeAddress {
  readonly host: string;
  readonly port: number;
  /** The URL path, with the query string if there is one. */
  readonly path: string;
  readonly isTls: boolean;
}

export interface ScrapeTarget {
  /** Identifies the target; stable for the same target of the same pod. */
  readonly key: string;
  /** Such as `shop/web-0:9090`, for people. */
  readonly name: string;
  readonly labels: Labels;
  readonly address: ScrapeAddress;
}

/** Why a pod or a monitor gives no metrics. */
export interface ScrapeProblem {
  readonly namespace: string;
  readonly sentence: string;
}

export interface ScrapePlan {
  readonly targets: readonly ScrapeTarget[];
  readonly problems: readonly ScrapeProblem[];
}

/** The length limit for the URL path of a target, with its query string. */
export const PATH_LIMIT = 4_096;
export const SCRAPE_TIMEOUT_MS = 10_000;
export const RESPONSE_LIMIT_BYTES = 10 * 1024 * 1024;

/** A Buffer keeps the body off the heap until it is parsed. Errors: timeout, too-large, unavailable. */
export type Scrape = (
  address: ScrapeAddress,
  signal: AbortSignal,
) => Promise<Result<Buffer | string>>;
