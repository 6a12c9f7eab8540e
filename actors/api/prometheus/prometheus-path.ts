// Where Prometheus' API is.

export const PROMETHEUS_ROOT = '/prometheus/';

export const isPrometheusPath = (path: string): boolean => path.startsWith(PROMETHEUS_ROOT);
