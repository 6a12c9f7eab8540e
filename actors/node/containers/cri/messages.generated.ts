// The CRI v1 messages that Skein uses. Written by scripts/derive-cri.mjs. Do not edit.

/** The message types by name, as protobufjs descriptors. */
export const CRI_MESSAGES = {
  AttachRequest: {"fields":{"containerId":{"type":"string","id":1},"stdin":{"type":"bool","id":2},"tty":{"type":"bool","id":3},"stdout":{"type":"bool","id":4},"stderr":{"type":"bool","id":5}}},
  AttachResponse: {"fields":{"url":{"type":"string","id":1}}},
  AuthConfig: {"fields":{"username":{"type":"string","id":1},"password":{"type":"string","id":2},"auth":{"type":"string","id":3},"serverAddress":{"type":"string","id":4},"identityToken":{"type":"string","id":5},"registryToken":{"type":"string","id":6}}},
  CDIDevice: {"fields":{"name":{"type":"string","id":1}}},
  Capability: {"fields":{"addCapabilities":{"type":"string","id":1,"rule":"repeated"},"dropCapabilities":{"type":"string","id":2,"rule":"repeated"},"addAmbientCapabilities":{"type":"string","id":3,"rule":"repeated"}}},
  CgroupDriver: {"values":{"SYSTEMD":0,"CGROUPFS":1}},
  Container: {"fields":{"id":{"type":"string","id":1},"podSandboxId":{"type":"string","id":2},"metadata":{"type":"ContainerMetadata","id":3},"image":{"type":"ImageSpec","id":4},"imageRef":{"type":"string","id":5},"state":{"type":"ContainerState","id":6},"createdAt":{"type":"int64","id":7},"labels":{"type":"string","id":8,"keyType":"string"},"annotations":{"type":"string","id":9,"keyType":"string"},"imageId":{"type":"string","id":10}}},
  ContainerAttributes: {"fields":{"id":{"type":"string","id":1},"metadata":{"type":"ContainerMetadata","id":2},"labels":{"type":"string","id":3,"keyType":"string"},"annotations":{"type":"string","id":4,"keyType":"string"}}},
  ContainerConfig: {"fields":{"metadata":{"type":"ContainerMetadata","id":1},"image":{"type":"ImageSpec","id":2},"command":{"type":"string","id":3,"rule":"repeated"},"args":{"type":"string","id":4,"rule":"repeated"},"workingDir":{"type":"string","id":5},"envs":{"type":"KeyValue","id":6,"rule":"repeated"},"mounts":{"type":"Mount","id":7,"rule":"repeated"},"devices":{"type":"Device","id":8,"rule":"repeated"},"labels":{"type":"string","id":9,"keyType":"string"},"annotations":{"type":"string","id":10,"keyType":"string"},"logPath":{"type":"string","id":11},"stdin":{"type":"bool","id":12},"stdinOnce":{"type":"bool","id":13},"tty":{"type":"bool","id":14},"linux":{"type":"LinuxContainerConfig","id":15},"CDIDevices":{"type":"CDIDevice","id":17,"rule":"repeated"},"stopSignal":{"type":"Signal","id":18}}},
  ContainerEventResponse: {"fields":{"containerId":{"type":"string","id":1},"containerEventType":{"type":"ContainerEventType","id":2},"createdAt":{"type":"int64","id":3},"podSandboxStatus":{"type":"PodSandboxStatus","id":4},"containersStatuses":{"type":"ContainerStatus","id":5,"rule":"repeated"}}},
  ContainerEventType: {"values":{"CONTAINER_CREATED_EVENT":0,"CONTAINER_STARTED_EVENT":1,"CONTAINER_STOPPED_EVENT":2,"CONTAINER_DELETED_EVENT":3}},
  ContainerFilter: {"fields":{"id":{"type":"string","id":1},"state":{"type":"ContainerStateValue","id":2},"podSandboxId":{"type":"string","id":3},"labelSelector":{"type":"string","id":4,"keyType":"string"}}},
  ContainerMetadata: {"fields":{"name":{"type":"string","id":1},"attempt":{"type":"uint32","id":2}}},
  ContainerState: {"values":{"CONTAINER_CREATED":0,"CONTAINER_RUNNING":1,"CONTAINER_EXITED":2,"CONTAINER_UNKNOWN":3}},
  ContainerStateValue: {"fields":{"state":{"type":"ContainerState","id":1}}},
  ContainerStats: {"fields":{"attributes":{"type":"ContainerAttributes","id":1},"cpu":{"type":"CpuUsage","id":2},"memory":{"type":"MemoryUsage","id":3},"writableLayer":{"type":"FilesystemUsage","id":4}}},
  ContainerStatsFilter: {"fields":{"id":{"type":"string","id":1},"podSandboxId":{"type":"string","id":2},"labelSelector":{"type":"string","id":3,"keyType":"string"}}},
  ContainerStatus: {"fields":{"id":{"type":"string","id":1},"metadata":{"type":"ContainerMetadata","id":2},"state":{"type":"ContainerState","id":3},"createdAt":{"type":"int64","id":4},"startedAt":{"type":"int64","id":5},"finishedAt":{"type":"int64","id":6},"exitCode":{"type":"int32","id":7},"image":{"type":"ImageSpec","id":8},"imageRef":{"type":"string","id":9},"reason":{"type":"string","id":10},"message":{"type":"string","id":11},"labels":{"type":"string","id":12,"keyType":"string"},"annotations":{"type":"string","id":13,"keyType":"string"},"mounts":{"type":"Mount","id":14,"rule":"repeated"},"logPath":{"type":"string","id":15},"imageId":{"type":"string","id":17},"stopSignal":{"type":"Signal","id":19}}},
  ContainerStatusRequest: {"fields":{"containerId":{"type":"string","id":1},"verbose":{"type":"bool","id":2}}},
  ContainerStatusResponse: {"fields":{"status":{"type":"ContainerStatus","id":1},"info":{"type":"string","id":2,"keyType":"string"}}},
  CpuUsage: {"fields":{"timestamp":{"type":"int64","id":1},"usageCoreNanoSeconds":{"type":"UInt64Value","id":2},"usageNanoCores":{"type":"UInt64Value","id":3}}},
  CreateContainerRequest: {"fields":{"podSandboxId":{"type":"string","id":1},"config":{"type":"ContainerConfig","id":2},"sandboxConfig":{"type":"PodSandboxConfig","id":3}}},
  CreateContainerResponse: {"fields":{"containerId":{"type":"string","id":1}}},
  DNSConfig: {"fields":{"servers":{"type":"string","id":1,"rule":"repeated"},"searches":{"type":"string","id":2,"rule":"repeated"},"options":{"type":"string","id":3,"rule":"repeated"}}},
  Device: {"fields":{"containerPath":{"type":"string","id":1},"hostPath":{"type":"string","id":2},"permissions":{"type":"string","id":3}}},
  ExecRequest: {"fields":{"containerId":{"type":"string","id":1},"cmd":{"type":"string","id":2,"rule":"repeated"},"tty":{"type":"bool","id":3},"stdin":{"type":"bool","id":4},"stdout":{"type":"bool","id":5},"stderr":{"type":"bool","id":6}}},
  ExecResponse: {"fields":{"url":{"type":"string","id":1}}},
  ExecSyncRequest: {"fields":{"containerId":{"type":"string","id":1},"cmd":{"type":"string","id":2,"rule":"repeated"},"timeout":{"type":"int64","id":3}}},
  ExecSyncResponse: {"fields":{"stdout":{"type":"bytes","id":1},"stderr":{"type":"bytes","id":2},"exitCode":{"type":"int32","id":3}}},
  FilesystemIdentifier: {"fields":{"mountpoint":{"type":"string","id":1}}},
  FilesystemUsage: {"fields":{"timestamp":{"type":"int64","id":1},"fsId":{"type":"FilesystemIdentifier","id":2},"usedBytes":{"type":"UInt64Value","id":3},"inodesUsed":{"type":"UInt64Value","id":4}}},
  GetEventsRequest: {"fields":{}},
  IDMapping: {"fields":{"hostId":{"type":"uint32","id":1},"containerId":{"type":"uint32","id":2},"length":{"type":"uint32","id":3}}},
  Image: {"fields":{"id":{"type":"string","id":1},"repoTags":{"type":"string","id":2,"rule":"repeated"},"repoDigests":{"type":"string","id":3,"rule":"repeated"},"size":{"type":"uint64","id":4},"uid":{"type":"Int64Value","id":5},"username":{"type":"string","id":6},"spec":{"type":"ImageSpec","id":7},"pinned":{"type":"bool","id":8}}},
  ImageFilter: {"fields":{"image":{"type":"ImageSpec","id":1}}},
  ImageFsInfoRequest: {"fields":{}},
  ImageFsInfoResponse: {"fields":{"imageFilesystems":{"type":"FilesystemUsage","id":1,"rule":"repeated"},"containerFilesystems":{"type":"FilesystemUsage","id":2,"rule":"repeated"}}},
  ImageSpec: {"fields":{"image":{"type":"string","id":1},"annotations":{"type":"string","id":2,"keyType":"string"},"userSpecifiedImage":{"type":"string","id":18},"runtimeHandler":{"type":"string","id":19},"imageRef":{"type":"string","id":20}}},
  ImageStatusRequest: {"fields":{"image":{"type":"ImageSpec","id":1},"verbose":{"type":"bool","id":2}}},
  ImageStatusResponse: {"fields":{"image":{"type":"Image","id":1},"info":{"type":"string","id":2,"keyType":"string"}}},
  Int64Value: {"fields":{"value":{"type":"int64","id":1}}},
  KeyValue: {"fields":{"key":{"type":"string","id":1},"value":{"type":"bytes","id":2}}},
  LinuxContainerConfig: {"fields":{"resources":{"type":"LinuxContainerResources","id":1},"securityContext":{"type":"LinuxContainerSecurityContext","id":2}}},
  LinuxContainerResources: {"fields":{"cpuPeriod":{"type":"int64","id":1},"cpuQuota":{"type":"int64","id":2},"cpuShares":{"type":"int64","id":3},"memoryLimitInBytes":{"type":"int64","id":4},"oomScoreAdj":{"type":"int64","id":5},"cpusetCpus":{"type":"string","id":6},"cpusetMems":{"type":"string","id":7},"unified":{"type":"string","id":9,"keyType":"string"},"memorySwapLimitInBytes":{"type":"int64","id":10}}},
  LinuxContainerSecurityContext: {"fields":{"capabilities":{"type":"Capability","id":1},"privileged":{"type":"bool","id":2},"namespaceOptions":{"type":"NamespaceOption","id":3},"selinuxOptions":{"type":"SELinuxOption","id":4},"runAsUser":{"type":"Int64Value","id":5},"runAsGroup":{"type":"Int64Value","id":12},"runAsUsername":{"type":"string","id":6},"readonlyRootfs":{"type":"bool","id":7},"supplementalGroups":{"type":"int64","id":8,"rule":"repeated"},"supplementalGroupsPolicy":{"type":"SupplementalGroupsPolicy","id":17},"noNewPrivs":{"type":"bool","id":11},"maskedPaths":{"type":"string","id":13,"rule":"repeated"},"readonlyPaths":{"type":"string","id":14,"rule":"repeated"},"seccomp":{"type":"SecurityProfile","id":15},"apparmor":{"type":"SecurityProfile","id":16}}},
  LinuxPodSandboxConfig: {"fields":{"cgroupParent":{"type":"string","id":1},"securityContext":{"type":"LinuxSandboxSecurityContext","id":2},"sysctls":{"type":"string","id":3,"keyType":"string"},"overhead":{"type":"LinuxContainerResources","id":4},"resources":{"type":"LinuxContainerResources","id":5}}},
  LinuxPodSandboxStatus: {"fields":{"namespaces":{"type":"Namespace","id":1}}},
  LinuxRuntimeConfiguration: {"fields":{"cgroupDriver":{"type":"CgroupDriver","id":1}}},
  LinuxSandboxSecurityContext: {"fields":{"namespaceOptions":{"type":"NamespaceOption","id":1},"selinuxOptions":{"type":"SELinuxOption","id":2},"runAsUser":{"type":"Int64Value","id":3},"runAsGroup":{"type":"Int64Value","id":8},"readonlyRootfs":{"type":"bool","id":4},"supplementalGroups":{"type":"int64","id":5,"rule":"repeated"},"supplementalGroupsPolicy":{"type":"SupplementalGroupsPolicy","id":11},"privileged":{"type":"bool","id":6},"seccomp":{"type":"SecurityProfile","id":9},"apparmor":{"type":"SecurityProfile","id":10}}},
  ListContainerStatsRequest: {"fields":{"filter":{"type":"ContainerStatsFilter","id":1}}},
  ListContainerStatsResponse: {"fields":{"stats":{"type":"ContainerStats","id":1,"rule":"repeated"}}},
  ListContainersRequest: {"fields":{"filter":{"type":"ContainerFilter","id":1}}},
  ListContainersResponse: {"fields":{"containers":{"type":"Container","id":1,"rule":"repeated"}}},
  ListImagesRequest: {"fields":{"filter":{"type":"ImageFilter","id":1}}},
  ListImagesResponse: {"fields":{"images":{"type":"Image","id":1,"rule":"repeated"}}},
  ListPodSandboxRequest: {"fields":{"filter":{"type":"PodSandboxFilter","id":1}}},
  ListPodSandboxResponse: {"fields":{"items":{"type":"PodSandbox","id":1,"rule":"repeated"}}},
  MemoryUsage: {"fields":{"timestamp":{"type":"int64","id":1},"workingSetBytes":{"type":"UInt64Value","id":2},"availableBytes":{"type":"UInt64Value","id":3},"usageBytes":{"type":"UInt64Value","id":4},"rssBytes":{"type":"UInt64Value","id":5},"pageFaults":{"type":"UInt64Value","id":6},"majorPageFaults":{"type":"UInt64Value","id":7}}},
  Mount: {"fields":{"containerPath":{"type":"string","id":1},"hostPath":{"type":"string","id":2},"readonly":{"type":"bool","id":3},"selinuxRelabel":{"type":"bool","id":4},"propagation":{"type":"MountPropagation","id":5},"uidMappings":{"type":"IDMapping","id":6,"rule":"repeated"},"gidMappings":{"type":"IDMapping","id":7,"rule":"repeated"},"image":{"type":"ImageSpec","id":9},"imageSubPath":{"type":"string","id":10}}},
  MountPropagation: {"values":{"PROPAGATION_PRIVATE":0,"PROPAGATION_HOST_TO_CONTAINER":1,"PROPAGATION_BIDIRECTIONAL":2}},
  Namespace: {"fields":{"options":{"type":"NamespaceOption","id":2}}},
  NamespaceMode: {"values":{"POD":0,"CONTAINER":1,"NODE":2,"TARGET":3}},
  NamespaceOption: {"fields":{"network":{"type":"NamespaceMode","id":1},"pid":{"type":"NamespaceMode","id":2},"ipc":{"type":"NamespaceMode","id":3},"targetId":{"type":"string","id":4},"usernsOptions":{"type":"UserNamespace","id":5}}},
  PodIP: {"fields":{"ip":{"type":"string","id":1}}},
  PodSandbox: {"fields":{"id":{"type":"string","id":1},"metadata":{"type":"PodSandboxMetadata","id":2},"state":{"type":"PodSandboxState","id":3},"createdAt":{"type":"int64","id":4},"labels":{"type":"string","id":5,"keyType":"string"},"annotations":{"type":"string","id":6,"keyType":"string"},"runtimeHandler":{"type":"string","id":7}}},
  PodSandboxConfig: {"fields":{"metadata":{"type":"PodSandboxMetadata","id":1},"hostname":{"type":"string","id":2},"logDirectory":{"type":"string","id":3},"dnsConfig":{"type":"DNSConfig","id":4},"portMappings":{"type":"PortMapping","id":5,"rule":"repeated"},"labels":{"type":"string","id":6,"keyType":"string"},"annotations":{"type":"string","id":7,"keyType":"string"},"linux":{"type":"LinuxPodSandboxConfig","id":8}}},
  PodSandboxFilter: {"fields":{"id":{"type":"string","id":1},"state":{"type":"PodSandboxStateValue","id":2},"labelSelector":{"type":"string","id":3,"keyType":"string"}}},
  PodSandboxMetadata: {"fields":{"name":{"type":"string","id":1},"uid":{"type":"string","id":2},"namespace":{"type":"string","id":3},"attempt":{"type":"uint32","id":4}}},
  PodSandboxNetworkStatus: {"fields":{"ip":{"type":"string","id":1},"additionalIps":{"type":"PodIP","id":2,"rule":"repeated"}}},
  PodSandboxState: {"values":{"SANDBOX_READY":0,"SANDBOX_NOTREADY":1}},
  PodSandboxStateValue: {"fields":{"state":{"type":"PodSandboxState","id":1}}},
  PodSandboxStatus: {"fields":{"id":{"type":"string","id":1},"metadata":{"type":"PodSandboxMetadata","id":2},"state":{"type":"PodSandboxState","id":3},"createdAt":{"type":"int64","id":4},"network":{"type":"PodSandboxNetworkStatus","id":5},"linux":{"type":"LinuxPodSandboxStatus","id":6},"labels":{"type":"string","id":7,"keyType":"string"},"annotations":{"type":"string","id":8,"keyType":"string"},"runtimeHandler":{"type":"string","id":9}}},
  PodSandboxStatusRequest: {"fields":{"podSandboxId":{"type":"string","id":1},"verbose":{"type":"bool","id":2}}},
  PodSandboxStatusResponse: {"fields":{"status":{"type":"PodSandboxStatus","id":1},"info":{"type":"string","id":2,"keyType":"string"},"containersStatuses":{"type":"ContainerStatus","id":3,"rule":"repeated"},"timestamp":{"type":"int64","id":4}}},
  PortForwardRequest: {"fields":{"podSandboxId":{"type":"string","id":1},"port":{"type":"int32","id":2,"rule":"repeated"}}},
  PortForwardResponse: {"fields":{"url":{"type":"string","id":1}}},
  PortMapping: {"fields":{"protocol":{"type":"Protocol","id":1},"containerPort":{"type":"int32","id":2},"hostPort":{"type":"int32","id":3},"hostIp":{"type":"string","id":4}}},
  ProfileType: {"values":{"RuntimeDefault":0,"Unconfined":1,"Localhost":2}},
  Protocol: {"values":{"TCP":0,"UDP":1,"SCTP":2}},
  PullImageRequest: {"fields":{"image":{"type":"ImageSpec","id":1},"auth":{"type":"AuthConfig","id":2}}},
  PullImageResponse: {"fields":{"imageRef":{"type":"string","id":1}}},
  RemoveContainerRequest: {"fields":{"containerId":{"type":"string","id":1}}},
  RemoveContainerResponse: {"fields":{}},
  RemoveImageRequest: {"fields":{"image":{"type":"ImageSpec","id":1}}},
  RemoveImageResponse: {"fields":{}},
  RemovePodSandboxRequest: {"fields":{"podSandboxId":{"type":"string","id":1}}},
  RemovePodSandboxResponse: {"fields":{}},
  ReopenContainerLogRequest: {"fields":{"containerId":{"type":"string","id":1}}},
  ReopenContainerLogResponse: {"fields":{}},
  RunPodSandboxRequest: {"fields":{"config":{"type":"PodSandboxConfig","id":1},"runtimeHandler":{"type":"string","id":2}}},
  RunPodSandboxResponse: {"fields":{"podSandboxId":{"type":"string","id":1}}},
  RuntimeCondition: {"fields":{"type":{"type":"string","id":1},"status":{"type":"bool","id":2},"reason":{"type":"string","id":3},"message":{"type":"string","id":4}}},
  RuntimeConfigRequest: {"fields":{}},
  RuntimeConfigResponse: {"fields":{"linux":{"type":"LinuxRuntimeConfiguration","id":1}}},
  RuntimeFeatures: {"fields":{"supplementalGroupsPolicy":{"type":"bool","id":1},"userNamespacesHostNetwork":{"type":"bool","id":2},"mountOptions":{"type":"bool","id":3}}},
  RuntimeHandler: {"fields":{"name":{"type":"string","id":1},"features":{"type":"RuntimeHandlerFeatures","id":2}}},
  RuntimeHandlerFeatures: {"fields":{"recursiveReadOnlyMounts":{"type":"bool","id":1},"userNamespaces":{"type":"bool","id":2}}},
  RuntimeStatus: {"fields":{"conditions":{"type":"RuntimeCondition","id":1,"rule":"repeated"}}},
  SELinuxOption: {"fields":{"user":{"type":"string","id":1},"role":{"type":"string","id":2},"type":{"type":"string","id":3},"level":{"type":"string","id":4}}},
  SecurityProfile: {"fields":{"profileType":{"type":"ProfileType","id":1},"localhostRef":{"type":"string","id":2}}},
  Signal: {"values":{"SIGNAL_RUNTIME_DEFAULT":0,"SIGNAL_SIGABRT":1,"SIGNAL_SIGALRM":2,"SIGNAL_SIGBUS":3,"SIGNAL_SIGCHLD":4,"SIGNAL_SIGCLD":5,"SIGNAL_SIGCONT":6,"SIGNAL_SIGFPE":7,"SIGNAL_SIGHUP":8,"SIGNAL_SIGILL":9,"SIGNAL_SIGINT":10,"SIGNAL_SIGIO":11,"SIGNAL_SIGIOT":12,"SIGNAL_SIGKILL":13,"SIGNAL_SIGPIPE":14,"SIGNAL_SIGPOLL":15,"SIGNAL_SIGPROF":16,"SIGNAL_SIGPWR":17,"SIGNAL_SIGQUIT":18,"SIGNAL_SIGSEGV":19,"SIGNAL_SIGSTKFLT":20,"SIGNAL_SIGSTOP":21,"SIGNAL_SIGSYS":22,"SIGNAL_SIGTERM":23,"SIGNAL_SIGTRAP":24,"SIGNAL_SIGTSTP":25,"SIGNAL_SIGTTIN":26,"SIGNAL_SIGTTOU":27,"SIGNAL_SIGURG":28,"SIGNAL_SIGUSR1":29,"SIGNAL_SIGUSR2":30,"SIGNAL_SIGVTALRM":31,"SIGNAL_SIGWINCH":32,"SIGNAL_SIGXCPU":33,"SIGNAL_SIGXFSZ":34,"SIGNAL_SIGRTMIN":35,"SIGNAL_SIGRTMINPLUS1":36,"SIGNAL_SIGRTMINPLUS2":37,"SIGNAL_SIGRTMINPLUS3":38,"SIGNAL_SIGRTMINPLUS4":39,"SIGNAL_SIGRTMINPLUS5":40,"SIGNAL_SIGRTMINPLUS6":41,"SIGNAL_SIGRTMINPLUS7":42,"SIGNAL_SIGRTMINPLUS8":43,"SIGNAL_SIGRTMINPLUS9":44,"SIGNAL_SIGRTMINPLUS10":45,"SIGNAL_SIGRTMINPLUS11":46,"SIGNAL_SIGRTMINPLUS12":47,"SIGNAL_SIGRTMINPLUS13":48,"SIGNAL_SIGRTMINPLUS14":49,"SIGNAL_SIGRTMINPLUS15":50,"SIGNAL_SIGRTMAXMINUS14":51,"SIGNAL_SIGRTMAXMINUS13":52,"SIGNAL_SIGRTMAXMINUS12":53,"SIGNAL_SIGRTMAXMINUS11":54,"SIGNAL_SIGRTMAXMINUS10":55,"SIGNAL_SIGRTMAXMINUS9":56,"SIGNAL_SIGRTMAXMINUS8":57,"SIGNAL_SIGRTMAXMINUS7":58,"SIGNAL_SIGRTMAXMINUS6":59,"SIGNAL_SIGRTMAXMINUS5":60,"SIGNAL_SIGRTMAXMINUS4":61,"SIGNAL_SIGRTMAXMINUS3":62,"SIGNAL_SIGRTMAXMINUS2":63,"SIGNAL_SIGRTMAXMINUS1":64,"SIGNAL_SIGRTMAX":65}},
  StartContainerRequest: {"fields":{"containerId":{"type":"string","id":1}}},
  StartContainerResponse: {"fields":{}},
  StatusRequest: {"fields":{"verbose":{"type":"bool","id":1}}},
  StatusResponse: {"fields":{"status":{"type":"RuntimeStatus","id":1},"info":{"type":"string","id":2,"keyType":"string"},"runtimeHandlers":{"type":"RuntimeHandler","id":3,"rule":"repeated"},"features":{"type":"RuntimeFeatures","id":4}}},
  StopContainerRequest: {"fields":{"containerId":{"type":"string","id":1},"timeout":{"type":"int64","id":2}}},
  StopContainerResponse: {"fields":{}},
  StopPodSandboxRequest: {"fields":{"podSandboxId":{"type":"string","id":1}}},
  StopPodSandboxResponse: {"fields":{}},
  SupplementalGroupsPolicy: {"values":{"Merge":0,"Strict":1}},
  UInt64Value: {"fields":{"value":{"type":"uint64","id":1}}},
  UpdateContainerResourcesRequest: {"fields":{"containerId":{"type":"string","id":1},"linux":{"type":"LinuxContainerResources","id":2},"annotations":{"type":"string","id":4,"keyType":"string"}}},
  UpdateContainerResourcesResponse: {"fields":{}},
  UserNamespace: {"fields":{"mode":{"type":"NamespaceMode","id":1},"uids":{"type":"IDMapping","id":2,"rule":"repeated"},"gids":{"type":"IDMapping","id":3,"rule":"repeated"}}},
  VersionRequest: {"fields":{"version":{"type":"string","id":1}}},
  VersionResponse: {"fields":{"version":{"type":"string","id":1},"runtimeName":{"type":"string","id":2},"runtimeVersion":{"type":"string","id":3},"runtimeApiVersion":{"type":"string","id":4}}},
};

/** By name: service, request, response. */
export const CRI_CALLS = {
  Version: ['RuntimeService', 'VersionRequest', 'VersionResponse'],
  Status: ['RuntimeService', 'StatusRequest', 'StatusResponse'],
  RunPodSandbox: ['RuntimeService', 'RunPodSandboxRequest', 'RunPodSandboxResponse'],
  StopPodSandbox: ['RuntimeService', 'StopPodSandboxRequest', 'StopPodSandboxResponse'],
  RemovePodSandbox: ['RuntimeService', 'RemovePodSandboxRequest', 'RemovePodSandboxResponse'],
  PodSandboxStatus: ['RuntimeService', 'PodSandboxStatusRequest', 'PodSandboxStatusResponse'],
  ListPodSandbox: ['RuntimeService', 'ListPodSandboxRequest', 'ListPodSandboxResponse'],
  CreateContainer: ['RuntimeService', 'CreateContainerRequest', 'CreateContainerResponse'],
  StartContainer: ['RuntimeService', 'StartContainerRequest', 'StartContainerResponse'],
  StopContainer: ['RuntimeService', 'StopContainerRequest', 'StopContainerResponse'],
  UpdateContainerResources: ['RuntimeService', 'UpdateContainerResourcesRequest', 'UpdateContainerResourcesResponse'],
  RemoveContainer: ['RuntimeService', 'RemoveContainerRequest', 'RemoveContainerResponse'],
  ListContainers: ['RuntimeService', 'ListContainersRequest', 'ListContainersResponse'],
  ContainerStatus: ['RuntimeService', 'ContainerStatusRequest', 'ContainerStatusResponse'],
  ReopenContainerLog: ['RuntimeService', 'ReopenContainerLogRequest', 'ReopenContainerLogResponse'],
  ExecSync: ['RuntimeService', 'ExecSyncRequest', 'ExecSyncResponse'],
  Exec: ['RuntimeService', 'ExecRequest', 'ExecResponse'],
  Attach: ['RuntimeService', 'AttachRequest', 'AttachResponse'],
  PortForward: ['RuntimeService', 'PortForwardRequest', 'PortForwardResponse'],
  ListContainerStats: ['RuntimeService', 'ListContainerStatsRequest', 'ListContainerStatsResponse'],
  GetContainerEvents: ['RuntimeService', 'GetEventsRequest', 'ContainerEventResponse'],
  RuntimeConfig: ['RuntimeService', 'RuntimeConfigRequest', 'RuntimeConfigResponse'],
  ListImages: ['ImageService', 'ListImagesRequest', 'ListImagesResponse'],
  ImageStatus: ['ImageService', 'ImageStatusRequest', 'ImageStatusResponse'],
  PullImage: ['ImageService', 'PullImageRequest', 'PullImageResponse'],
  RemoveImage: ['ImageService', 'RemoveImageRequest', 'RemoveImageResponse'],
  ImageFsInfo: ['ImageService', 'ImageFsInfoRequest', 'ImageFsInfoResponse'],
} as const;

export interface CriCalls {
  readonly Version: { readonly request: VersionRequest; readonly response: VersionResponse };
  readonly Status: { readonly request: StatusRequest; readonly response: StatusResponse };
  readonly RunPodSandbox: { readonly request: RunPodSandboxRequest; readonly response: RunPodSandboxResponse };
  readonly StopPodSandbox: { readonly request: StopPodSandboxRequest; readonly response: StopPodSandboxResponse };
  readonly RemovePodSandbox: { readonly request: RemovePodSandboxRequest; readonly response: RemovePodSandboxResponse };
  readonly PodSandboxStatus: { readonly request: PodSandboxStatusRequest; readonly response: PodSandboxStatusResponse };
  readonly ListPodSandbox: { readonly request: ListPodSandboxRequest; readonly response: ListPodSandboxResponse };
  readonly CreateContainer: { readonly request: CreateContainerRequest; readonly response: CreateContainerResponse };
  readonly StartContainer: { readonly request: StartContainerRequest; readonly response: StartContainerResponse };
  readonly StopContainer: { readonly request: StopContainerRequest; readonly response: StopContainerResponse };
  readonly UpdateContainerResources: { readonly request: UpdateContainerResourcesRequest; readonly response: UpdateContainerResourcesResponse };
  readonly RemoveContainer: { readonly request: RemoveContainerRequest; readonly response: RemoveContainerResponse };
  readonly ListContainers: { readonly request: ListContainersRequest; readonly response: ListContainersResponse };
  readonly ContainerStatus: { readonly request: ContainerStatusRequest; readonly response: ContainerStatusResponse };
  readonly ReopenContainerLog: { readonly request: ReopenContainerLogRequest; readonly response: ReopenContainerLogResponse };
  readonly ExecSync: { readonly request: ExecSyncRequest; readonly response: ExecSyncResponse };
  readonly Exec: { readonly request: ExecRequest; readonly response: ExecResponse };
  readonly Attach: { readonly request: AttachRequest; readonly response: AttachResponse };
  readonly PortForward: { readonly request: PortForwardRequest; readonly response: PortForwardResponse };
  readonly ListContainerStats: { readonly request: ListContainerStatsRequest; readonly response: ListContainerStatsResponse };
  readonly GetContainerEvents: { readonly request: GetEventsRequest; readonly response: ContainerEventResponse };
  readonly RuntimeConfig: { readonly request: RuntimeConfigRequest; readonly response: RuntimeConfigResponse };
  readonly ListImages: { readonly request: ListImagesRequest; readonly response: ListImagesResponse };
  readonly ImageStatus: { readonly request: ImageStatusRequest; readonly response: ImageStatusResponse };
  readonly PullImage: { readonly request: PullImageRequest; readonly response: PullImageResponse };
  readonly RemoveImage: { readonly request: RemoveImageRequest; readonly response: RemoveImageResponse };
  readonly ImageFsInfo: { readonly request: ImageFsInfoRequest; readonly response: ImageFsInfoResponse };
}

export interface AttachRequest {
  readonly containerId: string;
  readonly stdin: boolean;
  readonly tty: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
}

export interface AttachResponse {
  readonly url: string;
}

export interface AuthConfig {
  readonly username: string;
  readonly password: string;
  readonly auth: string;
  readonly serverAddress: string;
  readonly identityToken: string;
  readonly registryToken: string;
}

export interface CDIDevice {
  readonly name: string;
}

export interface Capability {
  readonly addCapabilities: readonly string[];
  readonly dropCapabilities: readonly string[];
  readonly addAmbientCapabilities: readonly string[];
}

export type CgroupDriver = 'SYSTEMD' | 'CGROUPFS';

export interface Container {
  readonly id: string;
  readonly podSandboxId: string;
  readonly metadata: ContainerMetadata | null;
  readonly image: ImageSpec | null;
  readonly imageRef: string;
  readonly state: ContainerState;
  readonly createdAt: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly imageId: string;
}

export interface ContainerAttributes {
  readonly id: string;
  readonly metadata: ContainerMetadata | null;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export interface ContainerConfig {
  readonly metadata: ContainerMetadata | null;
  readonly image: ImageSpec | null;
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly workingDir: string;
  readonly envs: readonly KeyValue[];
  readonly mounts: readonly Mount[];
  readonly devices: readonly Device[];
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly logPath: string;
  readonly stdin: boolean;
  readonly stdinOnce: boolean;
  readonly tty: boolean;
  readonly linux: LinuxContainerConfig | null;
  readonly CDIDevices: readonly CDIDevice[];
  readonly stopSignal: Signal;
}

export interface ContainerEventResponse {
  readonly containerId: string;
  readonly containerEventType: ContainerEventType;
  readonly createdAt: number;
  readonly podSandboxStatus: PodSandboxStatus | null;
  readonly containersStatuses: readonly ContainerStatus[];
}

export type ContainerEventType = 'CONTAINER_CREATED_EVENT' | 'CONTAINER_STARTED_EVENT' | 'CONTAINER_STOPPED_EVENT' | 'CONTAINER_DELETED_EVENT';

export interface ContainerFilter {
  readonly id: string;
  readonly state: ContainerStateValue | null;
  readonly podSandboxId: string;
  readonly labelSelector: Readonly<Record<string, string>>;
}

export interface ContainerMetadata {
  readonly name: string;
  readonly attempt: number;
}

export type ContainerState = 'CONTAINER_CREATED' | 'CONTAINER_RUNNING' | 'CONTAINER_EXITED' | 'CONTAINER_UNKNOWN';

export interface ContainerStateValue {
  readonly state: ContainerState;
}

export interface ContainerStats {
  readonly attributes: ContainerAttributes | null;
  readonly cpu: CpuUsage | null;
  readonly memory: MemoryUsage | null;
  readonly writableLayer: FilesystemUsage | null;
}

export interface ContainerStatsFilter {
  readonly id: string;
  readonly podSandboxId: string;
  readonly labelSelector: Readonly<Record<string, string>>;
}

export interface ContainerStatus {
  readonly id: string;
  readonly metadata: ContainerMetadata | null;
  readonly state: ContainerState;
  readonly createdAt: number;
  readonly startedAt: number;
  readonly finishedAt: number;
  readonly exitCode: number;
  readonly image: ImageSpec | null;
  readonly imageRef: string;
  readonly reason: string;
  readonly message: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly mounts: readonly Mount[];
  readonly logPath: string;
  readonly imageId: string;
  readonly stopSignal: Signal;
}

export interface ContainerStatusRequest {
  readonly containerId: string;
  readonly verbose: boolean;
}

export interface ContainerStatusResponse {
  readonly status: ContainerStatus | null;
  readonly info: Readonly<Record<string, string>>;
}

export interface CpuUsage {
  readonly timestamp: number;
  readonly usageCoreNanoSeconds: UInt64Value | null;
  readonly usageNanoCores: UInt64Value | null;
}

export interface CreateContainerRequest {
  readonly podSandboxId: string;
  readonly config: ContainerConfig | null;
  readonly sandboxConfig: PodSandboxConfig | null;
}

export interface CreateContainerResponse {
  readonly containerId: string;
}

export interface DNSConfig {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

export interface Device {
  readonly containerPath: string;
  readonly hostPath: string;
  readonly permissions: string;
}

export interface ExecRequest {
  readonly containerId: string;
  readonly cmd: readonly string[];
  readonly tty: boolean;
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
}

export interface ExecResponse {
  readonly url: string;
}

export interface ExecSyncRequest {
  readonly containerId: string;
  readonly cmd: readonly string[];
  readonly timeout: number;
}

export interface ExecSyncResponse {
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
  readonly exitCode: number;
}

export interface FilesystemIdentifier {
  readonly mountpoint: string;
}

export interface FilesystemUsage {
  readonly timestamp: number;
  readonly fsId: FilesystemIdentifier | null;
  readonly usedBytes: UInt64Value | null;
  readonly inodesUsed: UInt64Value | null;
}

export type GetEventsRequest = Readonly<Record<string, never>>;

export interface IDMapping {
  readonly hostId: number;
  readonly containerId: number;
  readonly length: number;
}

export interface Image {
  readonly id: string;
  readonly repoTags: readonly string[];
  readonly repoDigests: readonly string[];
  readonly size: number;
  readonly uid: Int64Value | null;
  readonly username: string;
  readonly spec: ImageSpec | null;
  readonly pinned: boolean;
}

export interface ImageFilter {
  readonly image: ImageSpec | null;
}

export type ImageFsInfoRequest = Readonly<Record<string, never>>;

export interface ImageFsInfoResponse {
  readonly imageFilesystems: readonly FilesystemUsage[];
  readonly containerFilesystems: readonly FilesystemUsage[];
}

export interface ImageSpec {
  readonly image: string;
  readonly annotations: Readonly<Record<string, string>>;
  readonly userSpecifiedImage: string;
  readonly runtimeHandler: string;
  readonly imageRef: string;
}

export interface ImageStatusRequest {
  readonly image: ImageSpec | null;
  readonly verbose: boolean;
}

export interface ImageStatusResponse {
  readonly image: Image | null;
  readonly info: Readonly<Record<string, string>>;
}

export interface Int64Value {
  readonly value: number;
}

export interface KeyValue {
  readonly key: string;
  readonly value: Uint8Array;
}

export interface LinuxContainerConfig {
  readonly resources: LinuxContainerResources | null;
  readonly securityContext: LinuxContainerSecurityContext | null;
}

export interface LinuxContainerResources {
  readonly cpuPeriod: number;
  readonly cpuQuota: number;
  readonly cpuShares: number;
  readonly memoryLimitInBytes: number;
  readonly oomScoreAdj: number;
  readonly cpusetCpus: string;
  readonly cpusetMems: string;
  readonly unified: Readonly<Record<string, string>>;
  readonly memorySwapLimitInBytes: number;
}

export interface LinuxContainerSecurityContext {
  readonly capabilities: Capability | null;
  readonly privileged: boolean;
  readonly namespaceOptions: NamespaceOption | null;
  readonly selinuxOptions: SELinuxOption | null;
  readonly runAsUser: Int64Value | null;
  readonly runAsGroup: Int64Value | null;
  readonly runAsUsername: string;
  readonly readonlyRootfs: boolean;
  readonly supplementalGroups: readonly number[];
  readonly supplementalGroupsPolicy: SupplementalGroupsPolicy;
  readonly noNewPrivs: boolean;
  readonly maskedPaths: readonly string[];
  readonly readonlyPaths: readonly string[];
  readonly seccomp: SecurityProfile | null;
  readonly apparmor: SecurityProfile | null;
}

export interface LinuxPodSandboxConfig {
  readonly cgroupParent: string;
  readonly securityContext: LinuxSandboxSecurityContext | null;
  readonly sysctls: Readonly<Record<string, string>>;
  readonly overhead: LinuxContainerResources | null;
  readonly resources: LinuxContainerResources | null;
}

export interface LinuxPodSandboxStatus {
  readonly namespaces: Namespace | null;
}

export interface LinuxRuntimeConfiguration {
  readonly cgroupDriver: CgroupDriver;
}

export interface LinuxSandboxSecurityContext {
  readonly namespaceOptions: NamespaceOption | null;
  readonly selinuxOptions: SELinuxOption | null;
  readonly runAsUser: Int64Value | null;
  readonly runAsGroup: Int64Value | null;
  readonly readonlyRootfs: boolean;
  readonly supplementalGroups: readonly number[];
  readonly supplementalGroupsPolicy: SupplementalGroupsPolicy;
  readonly privileged: boolean;
  readonly seccomp: SecurityProfile | null;
  readonly apparmor: SecurityProfile | null;
}

export interface ListContainerStatsRequest {
  readonly filter: ContainerStatsFilter | null;
}

export interface ListContainerStatsResponse {
  readonly stats: readonly ContainerStats[];
}

export interface ListContainersRequest {
  readonly filter: ContainerFilter | null;
}

export interface ListContainersResponse {
  readonly containers: readonly Container[];
}

export interface ListImagesRequest {
  readonly filter: ImageFilter | null;
}

export interface ListImagesResponse {
  readonly images: readonly Image[];
}

export interface ListPodSandboxRequest {
  readonly filter: PodSandboxFilter | null;
}

export interface ListPodSandboxResponse {
  readonly items: readonly PodSandbox[];
}

export interface MemoryUsage {
  readonly timestamp: number;
  readonly workingSetBytes: UInt64Value | null;
  readonly availableBytes: UInt64Value | null;
  readonly usageBytes: UInt64Value | null;
  readonly rssBytes: UInt64Value | null;
  readonly pageFaults: UInt64Value | null;
  readonly majorPageFaults: UInt64Value | null;
}

export interface Mount {
  readonly containerPath: string;
  readonly hostPath: string;
  readonly readonly: boolean;
  readonly selinuxRelabel: boolean;
  readonly propagation: MountPropagation;
  readonly uidMappings: readonly IDMapping[];
  readonly gidMappings: readonly IDMapping[];
  readonly image: ImageSpec | null;
  readonly imageSubPath: string;
}

export type MountPropagation = 'PROPAGATION_PRIVATE' | 'PROPAGATION_HOST_TO_CONTAINER' | 'PROPAGATION_BIDIRECTIONAL';

export interface Namespace {
  readonly options: NamespaceOption | null;
}

export type NamespaceMode = 'POD' | 'CONTAINER' | 'NODE' | 'TARGET';

export interface NamespaceOption {
  readonly network: NamespaceMode;
  readonly pid: NamespaceMode;
  readonly ipc: NamespaceMode;
  readonly targetId: string;
  readonly usernsOptions: UserNamespace | null;
}

export interface PodIP {
  readonly ip: string;
}

export interface PodSandbox {
  readonly id: string;
  readonly metadata: PodSandboxMetadata | null;
  readonly state: PodSandboxState;
  readonly createdAt: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly runtimeHandler: string;
}

export interface PodSandboxConfig {
  readonly metadata: PodSandboxMetadata | null;
  readonly hostname: string;
  readonly logDirectory: string;
  readonly dnsConfig: DNSConfig | null;
  readonly portMappings: readonly PortMapping[];
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly linux: LinuxPodSandboxConfig | null;
}

export interface PodSandboxFilter {
  readonly id: string;
  readonly state: PodSandboxStateValue | null;
  readonly labelSelector: Readonly<Record<string, string>>;
}

export interface PodSandboxMetadata {
  readonly name: string;
  readonly uid: string;
  readonly namespace: string;
  readonly attempt: number;
}

export interface PodSandboxNetworkStatus {
  readonly ip: string;
  readonly additionalIps: readonly PodIP[];
}

export type PodSandboxState = 'SANDBOX_READY' | 'SANDBOX_NOTREADY';

export interface PodSandboxStateValue {
  readonly state: PodSandboxState;
}

export interface PodSandboxStatus {
  readonly id: string;
  readonly metadata: PodSandboxMetadata | null;
  readonly state: PodSandboxState;
  readonly createdAt: number;
  readonly network: PodSandboxNetworkStatus | null;
  readonly linux: LinuxPodSandboxStatus | null;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly runtimeHandler: string;
}

export interface PodSandboxStatusRequest {
  readonly podSandboxId: string;
  readonly verbose: boolean;
}

export interface PodSandboxStatusResponse {
  readonly status: PodSandboxStatus | null;
  readonly info: Readonly<Record<string, string>>;
  readonly containersStatuses: readonly ContainerStatus[];
  readonly timestamp: number;
}

export interface PortForwardRequest {
  readonly podSandboxId: string;
  readonly port: readonly number[];
}

export interface PortForwardResponse {
  readonly url: string;
}

export interface PortMapping {
  readonly protocol: Protocol;
  readonly containerPort: number;
  readonly hostPort: number;
  readonly hostIp: string;
}

export type ProfileType = 'RuntimeDefault' | 'Unconfined' | 'Localhost';

export type Protocol = 'TCP' | 'UDP' | 'SCTP';

export interface PullImageRequest {
  readonly image: ImageSpec | null;
  readonly auth: AuthConfig | null;
}

export interface PullImageResponse {
  readonly imageRef: string;
}

export interface RemoveContainerRequest {
  readonly containerId: string;
}

export type RemoveContainerResponse = Readonly<Record<string, never>>;

export interface RemoveImageRequest {
  readonly image: ImageSpec | null;
}

export type RemoveImageResponse = Readonly<Record<string, never>>;

export interface RemovePodSandboxRequest {
  readonly podSandboxId: string;
}

export type RemovePodSandboxResponse = Readonly<Record<string, never>>;

export interface ReopenContainerLogRequest {
  readonly containerId: string;
}

export type ReopenContainerLogResponse = Readonly<Record<string, never>>;

export interface RunPodSandboxRequest {
  readonly config: PodSandboxConfig | null;
  readonly runtimeHandler: string;
}

export interface RunPodSandboxResponse {
  readonly podSandboxId: string;
}

export interface RuntimeCondition {
  readonly type: string;
  readonly status: boolean;
  readonly reason: string;
  readonly message: string;
}

export type RuntimeConfigRequest = Readonly<Record<string, never>>;

export interface RuntimeConfigResponse {
  readonly linux: LinuxRuntimeConfiguration | null;
}

export interface RuntimeFeatures {
  readonly supplementalGroupsPolicy: boolean;
  readonly userNamespacesHostNetwork: boolean;
  readonly mountOptions: boolean;
}

export interface RuntimeHandler {
  readonly name: string;
  readonly features: RuntimeHandlerFeatures | null;
}

export interface RuntimeHandlerFeatures {
  readonly recursiveReadOnlyMounts: boolean;
  readonly userNamespaces: boolean;
}

export interface RuntimeStatus {
  readonly conditions: readonly RuntimeCondition[];
}

export interface SELinuxOption {
  readonly user: string;
  readonly role: string;
  readonly type: string;
  readonly level: string;
}

export interface SecurityProfile {
  readonly profileType: ProfileType;
  readonly localhostRef: string;
}

export type Signal = 'SIGNAL_RUNTIME_DEFAULT' | 'SIGNAL_SIGABRT' | 'SIGNAL_SIGALRM' | 'SIGNAL_SIGBUS' | 'SIGNAL_SIGCHLD' | 'SIGNAL_SIGCLD' | 'SIGNAL_SIGCONT' | 'SIGNAL_SIGFPE' | 'SIGNAL_SIGHUP' | 'SIGNAL_SIGILL' | 'SIGNAL_SIGINT' | 'SIGNAL_SIGIO' | 'SIGNAL_SIGIOT' | 'SIGNAL_SIGKILL' | 'SIGNAL_SIGPIPE' | 'SIGNAL_SIGPOLL' | 'SIGNAL_SIGPROF' | 'SIGNAL_SIGPWR' | 'SIGNAL_SIGQUIT' | 'SIGNAL_SIGSEGV' | 'SIGNAL_SIGSTKFLT' | 'SIGNAL_SIGSTOP' | 'SIGNAL_SIGSYS' | 'SIGNAL_SIGTERM' | 'SIGNAL_SIGTRAP' | 'SIGNAL_SIGTSTP' | 'SIGNAL_SIGTTIN' | 'SIGNAL_SIGTTOU' | 'SIGNAL_SIGURG' | 'SIGNAL_SIGUSR1' | 'SIGNAL_SIGUSR2' | 'SIGNAL_SIGVTALRM' | 'SIGNAL_SIGWINCH' | 'SIGNAL_SIGXCPU' | 'SIGNAL_SIGXFSZ' | 'SIGNAL_SIGRTMIN' | 'SIGNAL_SIGRTMINPLUS1' | 'SIGNAL_SIGRTMINPLUS2' | 'SIGNAL_SIGRTMINPLUS3' | 'SIGNAL_SIGRTMINPLUS4' | 'SIGNAL_SIGRTMINPLUS5' | 'SIGNAL_SIGRTMINPLUS6' | 'SIGNAL_SIGRTMINPLUS7' | 'SIGNAL_SIGRTMINPLUS8' | 'SIGNAL_SIGRTMINPLUS9' | 'SIGNAL_SIGRTMINPLUS10' | 'SIGNAL_SIGRTMINPLUS11' | 'SIGNAL_SIGRTMINPLUS12' | 'SIGNAL_SIGRTMINPLUS13' | 'SIGNAL_SIGRTMINPLUS14' | 'SIGNAL_SIGRTMINPLUS15' | 'SIGNAL_SIGRTMAXMINUS14' | 'SIGNAL_SIGRTMAXMINUS13' | 'SIGNAL_SIGRTMAXMINUS12' | 'SIGNAL_SIGRTMAXMINUS11' | 'SIGNAL_SIGRTMAXMINUS10' | 'SIGNAL_SIGRTMAXMINUS9' | 'SIGNAL_SIGRTMAXMINUS8' | 'SIGNAL_SIGRTMAXMINUS7' | 'SIGNAL_SIGRTMAXMINUS6' | 'SIGNAL_SIGRTMAXMINUS5' | 'SIGNAL_SIGRTMAXMINUS4' | 'SIGNAL_SIGRTMAXMINUS3' | 'SIGNAL_SIGRTMAXMINUS2' | 'SIGNAL_SIGRTMAXMINUS1' | 'SIGNAL_SIGRTMAX';

export interface StartContainerRequest {
  readonly containerId: string;
}

export type StartContainerResponse = Readonly<Record<string, never>>;

export interface StatusRequest {
  readonly verbose: boolean;
}

export interface StatusResponse {
  readonly status: RuntimeStatus | null;
  readonly info: Readonly<Record<string, string>>;
  readonly runtimeHandlers: readonly RuntimeHandler[];
  readonly features: RuntimeFeatures | null;
}

export interface StopContainerRequest {
  readonly containerId: string;
  readonly timeout: number;
}

export type StopContainerResponse = Readonly<Record<string, never>>;

export interface StopPodSandboxRequest {
  readonly podSandboxId: string;
}

export type StopPodSandboxResponse = Readonly<Record<string, never>>;

export type SupplementalGroupsPolicy = 'Merge' | 'Strict';

export interface UInt64Value {
  readonly value: number;
}

export interface UpdateContainerResourcesRequest {
  readonly containerId: string;
  readonly linux: LinuxContainerResources | null;
  readonly annotations: Readonly<Record<string, string>>;
}

export type UpdateContainerResourcesResponse = Readonly<Record<string, never>>;

export interface UserNamespace {
  readonly mode: NamespaceMode;
  readonly uids: readonly IDMapping[];
  readonly gids: readonly IDMapping[];
}

export interface VersionRequest {
  readonly version: string;
}

export interface VersionResponse {
  readonly version: string;
  readonly runtimeName: string;
  readonly runtimeVersion: string;
  readonly runtimeApiVersion: string;
}
