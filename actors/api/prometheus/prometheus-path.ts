// The path of the Prometheus API.

export const PROMETHEUS_ROOT = '/prometheus/';

export const isPrometheusPath = (path: string): boolean => path.startsWith(PROMETHEUS_ROOT);
