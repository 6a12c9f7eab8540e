// The metrics of this process, under the names that Prometheus' own client libraries use.

import { readdirSync, statSync } from 'node:fs';
import { single, type MetricFamily } from './metric-family.ts';

/** An adapter: reads the state of this process. */
export function measureProcess(): readonly MetricFamily[] {
  const { user, system } = process.cpuUsage();
  const { rss, heapUsed, heapTotal, external } = process.memoryUsage();
  const startedSeconds = Date.now() / 1_000 - process.uptime();
  const gauge = (name: string, help: string, value: number): MetricFamily =>
    single('gauge', name, help, value);
  return [
    single(
      'counter',
      'process_cpu_seconds_total',
      'User and system CPU time.',
      (user + system) / 1e6,
    ),
    gauge('process_resident_memory_bytes', 'Resident memory.', rss),
    gauge(
      'process_start_time_seconds',
      'Start time of the process, since the Unix epoch.',
      startedSeconds,
    ),
    gauge('nodejs_heap_size_used_bytes', 'JavaScript heap in use.', heapUsed),
    gauge('nodejs_heap_size_total_bytes', 'Total JavaScript heap.', heapTotal),
    gauge('nodejs_external_memory_bytes', 'Memory of buffers outside the heap.', external),
    ...openFiles(),
  ];
}

/** Only available on Linux. */
function openFiles(): readonly MetricFamily[] {
  try {
    // Since Linux 6.2, the size of this directory is the number of open files.
    const length = statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length;
    return [single('gauge', 'process_open_fds', 'Open files and sockets.', length)];
  } catch {
    return [];
  }
}
