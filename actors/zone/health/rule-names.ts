// The names of all built-in rules, so that a silence for a mistyped one is refused, and no user's rule takes one.

/** `tests/actors/zone/health/rule-names.test.ts` compares this list with the source. */
export const RULE_NAMES: readonly string[] = `
  address answers api-services backend-missing backups blocked-by-policy blocks-drains cannot-scale cannot-start
  certificate-ends certificate-mismatch certificate-missing certificates claim-unbound clocks conntrack control-groups
  copies crashing datagrams disk engine evicted exposure firewall forwarding image-supply images ingress job-failed
  kernel links logs logs-changed logs-errors
  machine-lost machine-short margin members metrics missing-configuration no-address no-effect no-quorum no-room no-route nodes
  not-examined not-published open-files out-of-memory outdated-pods pod-failed pod-network pod-ways ports probe probe-failing protection quorum receivers
  recovery replica-stalled replication requests-failing requests-slow requests-stopped room route-down route-rejected runs-skipped safe-mode sandboxes scaled-to-zero
  selector-mismatch service-down shared-database single-writers slow-writes stuck-terminating takeover test too-few-pods url-fails
  url-path versions volumes watches webhooks wrong-port zone-unreachable zones
`
  .trim()
  .split(/\s+/);
