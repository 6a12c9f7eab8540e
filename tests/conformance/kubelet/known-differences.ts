// Where Skein's nodes differ from the kubelet and kube-proxy, and why.

export interface KnownDifference {
  readonly reason: string;
  /** Each of these must match, if it is given. */
  readonly scenario?: RegExp;
  /** Which of the scenario's comparisons, from 0. */
  readonly index?: number;
  readonly path: RegExp;
  readonly kubernetes?: RegExp;
  readonly skein?: RegExp;
}

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    reason: 'A container that a signal has ended also shows that signal.',
    path: /\.signal$/,
    kubernetes: /^$/,
  },
  {
    reason: 'Programs can find their address in the same way with both drivers.',
    scenario: /^env-of-skein$/,
    path: /^sees$/,
    skein: /^SKEIN_POD_IP=IP\(p\)$/,
  },
  {
    reason:
      'The kubelet forgets the previous exit when it collects the containers of a finished pod or init container.',
    path: /\.last$/,
    kubernetes: /^$/,
    skein: /^terminated /,
  },
  {
    reason:
      'A container that fails to start shows its exit and then CrashLoopBackOff. The kubelet first shows a reason of its own for a moment.',
    path: /\.problems$/,
    kubernetes: /RunContainerError|PostStartHookError/,
  },
  {
    reason:
      'An ephemeral container that cannot start has terminated. For the kubelet it waits, although it is never retried.',
    scenario: /^ephemeral-cannot-start$/,
    path: /^p\.debug\.(state|last)$/,
  },
  {
    reason:
      'A container that never started keeps the reason for that. The kubelet gives it an exit code of 137 when its pod ends.',
    path: /\.state$/,
    kubernetes: /^terminated ContainerStatusUnknown /,
    skein: /^waiting /,
  },
  {
    reason:
      'A failed pod always has the reason PodFailed. The kubelet keeps the earlier reason if the pod never ran.',
    path: /\.conditions\.(Ready|ContainersReady)$/,
    kubernetes: /^False ContainersNotReady$/,
    skein: /^False PodFailed$/,
  },
  {
    reason:
      'A pod that ended during its init containers is not initialized, even if the one that ran exited with 0.',
    scenario: /^(delete-during-init|deadline-during-init|seed-\d+)$/,
    path: /\.conditions\.Initialized$/,
    kubernetes: /^True$/,
    skein: /^False ContainersNotInitialized$/,
  },
  {
    reason:
      'The kubelet updates no status while a postStart hook runs, and cannot delete the pod until the hook ends.',
    scenario: /^(post-start-hangs|delete-during-post-start)$/,
    path: /^p\./,
    kubernetes:
      /^(|False.*|True|Pending|under way|waiting ContainerCreating|name hostIP startTime)$/,
  },
  {
    reason:
      'The kubelet shows no exit of a terminating pod until all of its containers have ended.',
    scenario: /^delete-one-ends-first$/,
    path: /^p\.(fast|conditions)\./,
    kubernetes: /^(True|running|ready started)$/,
  },
  {
    reason: 'The kubelet shows why a container cannot restart only at its next periodic update.',
    scenario: /^start-config-gone-at-restart$/,
    path: /^p\.app\.(state|problems)$/,
    skein: /CreateContainerConfigError/,
  },
  {
    reason:
      'With a grace period of 0, containers are killed at once, as the API reference says. The kubelet runs the hook and sends SIGTERM.',
    scenario: /^delete-without-grace-period$/,
    path: /^(log|p\.(phase|app\.state|conditions\..*))$/,
  },
  {
    reason: 'A second deletion can shorten the grace period. The kubelet keeps waiting.',
    scenario: /^delete-again-sooner$/,
    index: 1,
    path: /^p\.(phase|deletion|app\.(flags|state)|conditions\..*)$/,
    skein: /^(|done|False|False PodFailed|Failed|terminated Error 137)$/,
  },
  {
    reason:
      'A pod that its node rejects has conditions and container statuses, like any other failed pod.',
    scenario: /^start-(too-large-for-node|other-os|host-port-taken)$/,
    path: /\.(has|app\..*|conditions\..*)$/,
    kubernetes: /^(|name startTime)$/,
  },
  {
    reason: 'The Event for a taken host port has had the reason PortInUse since the first release.',
    scenario: /^start-host-port-taken$/,
    path: /^q\.(phase|events\.(NodePorts|PortInUse) Warning)$/,
  },
  {
    reason:
      'A pod with `nodeName` runs despite its node selector, as in earlier releases. Creating it gives a warning.',
    scenario: /^start-unmatched-node-selector$/,
    path: /^p\./,
  },
  {
    reason:
      'A pod whose AppArmor profile is unavailable waits, so that its controller does not replace it again and again.',
    scenario: /^start-apparmor-without-support$/,
    path: /^p\./,
    skein: /^(?!running)/,
  },
  {
    reason: "The kubelet waits for the pod's grace period, although the probe has its own.",
    scenario: /^probe-has-own-grace-period$/,
    path: /^p\./,
    skein: /^(|False|False PodFailed|Failed|terminated Error 137)$/,
  },
  {
    reason: 'The tail of a log has whole lines. The kubelet counts each 16 KiB of a long line.',
    scenario: /^logs-odd-lines$/,
    path: /^response$/,
    skein: /^200 x{20000}\r?\n\nlast$/,
  },
  {
    reason:
      'A probe fails if it runs just when its container is killed. That is a matter of chance in both.',
    scenario: /^seed-/,
    path: /\.events\.Unhealthy /,
  },
  {
    reason:
      'A pod stays initialized. The kubelet takes that back when a sidecar ends and no main container runs or has run.',
    scenario: /^seed-/,
    index: 1,
    path: /\.conditions\.Initialized$/,
    kubernetes: /^False ContainersNotInitialized$/,
    skein: /^True$/,
  },
  {
    reason:
      'When a pod ends, the kubelet loses the last exit or the reason of a container that was waiting.',
    scenario: /^seed-/,
    index: 1,
    path: /\.state$/,
    kubernetes: /^(restarting after terminated ContainerStatusUnknown |waiting PodInitializing$)/,
    skein:
      /^(restarting after terminated|waiting (ImagePullBackOff|InvalidImageName|CreateContainerConfigError))/,
  },
  {
    reason:
      "Each container reports the pull of its image. The kubelet skips it for a container whose sibling's pull has just failed.",
    scenario: /^seed-/,
    path: /\.events\.Pulling other /,
    kubernetes: /^$/,
  },
  {
    reason: 'A container shows its resources before it has been created, too.',
    scenario: /^seed-/,
    path: /\.limits$/,
    kubernetes: /^$/,
  },
  {
    reason: 'A resize that can never fit also gets an Event.',
    path: /\.events\.ResizeInfeasible Warning$/,
    kubernetes: /^$/,
  },
  {
    reason: 'The messages for an invalid subPath name the value.',
    path: /\.state$/,
    kubernetes:
      /^waiting CreateContainerConfigError (missing value|failed to (create|prepare) subPath)/,
    skein: /^waiting CreateContainerConfigError .*subPath/,
  },
  {
    reason: 'A request for a log that does not exist gets the same status code, with other words.',
    path: /^response$/,
    kubernetes:
      /^400 (previous terminated container|.* is waiting to start: (image can't be pulled|trying and failing))/,
    skein: /^400 /,
  },
  {
    reason:
      'The directories of ConfigMaps and Secrets have the mode 755, because the process driver cannot mount them read-only.',
    scenario: /^volume-directory-modes$/,
    path: /^sees$/,
    skein: /\/a 755 0:0\n\/b 755 0:0$/,
  },
  {
    reason: 'A single file can be mounted below a ConfigMap.',
    scenario: /^mount-file-in-config-map$/,
    path: /^(sees|p\..*)$/,
    skein: /^(?!.*(Failed|Error))/,
  },
  {
    reason:
      'A volume whose ConfigMap was deleted keeps its files in both, but only the kubelet reports that.',
    scenario: /^volume-source-deleted$/,
    path: /\.events\.FailedMount Warning$/,
  },
  {
    reason:
      "With only `runAsGroup` in the pod's security context, the kubelet cannot create a sandbox in containerd 1.6.",
    scenario: /^user-group-only$/,
    path: /^(sees|p\..*)$/,
    skein: /^(?!.*(Failed|Error))/,
  },
  {
    reason: 'Capabilities may have the prefix CAP_. The kubelet ignores those, even under `drop`.',
    scenario: /^privileges-spellings$/,
    path: /^sees$/,
    skein: /CapBnd:\t0+aa0435da/,
  },
  {
    reason:
      "Only pod-level limits are set on the pod's cgroup. The kubelet also sets the sums of the containers' limits there.",
    scenario: /^cgroup-(burstable|guaranteed)$/,
    path: /^sees$/,
    skein: /memory\.limit_in_bytes:67108864[^]*cfs_quota_us -1/,
  },
  {
    reason:
      "A pod that uses an external address or a node port of its own machine keeps its address. kube-proxy replaces it by the node's.",
    scenario: /^service-(external-ip|node-port)$/,
    path: /^sees$/,
    skein: /^a IP\(p\)(\na NODE)?$/,
  },
  {
    reason:
      "The pod network masquerades connections to another machine's address, as Flannel does. The reference has plain routes.",
    scenario: /^(host-port|service-node-port-local)$/,
    path: /^sees$/,
    skein: /^a NODE(\na IP\(p\))?$/,
  },
  {
    reason:
      'Without a local endpoint, a connection is refused. kube-proxy drops it, so that the client waits.',
    scenario: /^service-local-policy$/,
    path: /^sees$/,
    skein: /^refused$/,
  },
];
