import type { Stack } from './builders.ts';

const awsNode = String.raw`
{"level":"info","ts":"<iso>","caller":"ipamd/ipamd.go:700","msg":"Trying to allocate IP addresses: Reconciling ENI/IP pool info because time since last 1m0s > 1m0s"}
{"level":"info","ts":"<iso>","caller":"rpc/rpc.pb.go:863","msg":"Received AddNetwork for NS /var/run/netns/cni-4f1c, Sandbox 4f1c2a, ifname eth0"}
{"level":"warn","ts":"<iso>","caller":"ipamd/rpc_handler.go:261","msg":"UnassignPodIPAddress: Failed to find IPAM entry under full key, trying CRI-migrated version"}
{"level":"warn","ts":"<iso>","caller":"rpc/rpc.pb.go:881","msg":"Send DelNetworkReply: Failed to get pod spec: error while trying to retrieve pod info: Pod \"web-5f9\" not found"}
{"level":"error","ts":"<iso>","caller":"awsutils/awsutils.go:1134","msg":"Failed to get ENI tags: RequestLimitExceeded: Request limit exceeded.\n\tstatus code: 503, request id: 7d1c"}
{"level":"info","ts":"<iso>","caller":"ipamd/ipamd.go:1410","msg":"IP pool stats: Total IPs/Prefixes = 28/0, AssignedIPs/CooldownIPs: 12/1, c.maxIPsPerENI = 14"}
{"level":"info","ts":"<iso>","caller":"rpc/rpc.pb.go:881","msg":"Received DelNetwork for Sandbox 4f1c2b"}
{"level":"debug","ts":"<iso>","caller":"ipamd/ipamd.go:620","msg":"Starting to increase pool size"}
{"level":"error","ts":"<iso>","caller":"ipamd/ipamd.go:934","msg":"Failed to increase pool size due to not able to allocate ENI AllocENI: error attaching ENI: AttachmentLimitExceeded: Interface count 4 exceeds the limit for m5.large"}
{"level":"warn","ts":"<iso>","caller":"ipamd/ipamd.go:1082","msg":"Instance metadata does not match data store! ipPool: [10.0.1.20], metadata: []"}
{"level":"error","ts":"<iso>","caller":"awsutils/awsutils.go:402","msg":"Failed to retrieve secondary IP addresses from instance metadata: EC2MetadataError: failed to make EC2Metadata request\n\tstatus code: 404, request id: "}`;

const agent = `
{"level":"info","ts":"<iso>","logger":"controller-runtime.metrics","msg":"Metrics server is starting to listen","addr":":8162"}
{"level":"info","ts":"<iso>","logger":"setup","msg":"starting manager"}
{"level":"info","ts":"<iso>","logger":"ebpf-client","msg":"Error log: unable to get prog info: no such file or directory"}`;

const dns = `
[INFO] 10.1.0.9:41822 - 4121 "A IN api.partner.example.shop.svc.cluster.local. udp 58 false 512" NXDOMAIN qr,aa,rd 151 0.0002s
[INFO] 10.1.0.9:41822 - 4122 "AAAA IN api.partner.example. udp 38 false 512" NOERROR qr,rd,ra 110 0.0021s
[ERROR] plugin/errors: 2 old.partner.example. A: read udp 10.1.0.8:41231->10.0.0.2:53: i/o timeout
[WARNING] No files matching import glob pattern: /etc/coredns/custom/*.override
[INFO] plugin/reload: Running configuration SHA512 = 4f1c2a
[INFO] 10.1.0.9:41823 - 4123 "A IN web.shop.svc.cluster.local. udp 44 false 512" NOERROR qr,aa,rd 86 0.0001s
[ERROR] plugin/errors: 2 4121.8812.local. HINFO: read udp 10.1.0.8:41240->10.0.0.2:53: i/o timeout
[INFO] 10.1.0.9:41824 - 4124 "A IN nowhere.shop.svc.cluster.local. udp 48 false 512" NXDOMAIN qr,aa,rd 141 0.0001s
[INFO] 10.1.0.9:41825 - 4125 "AAAA IN ledger.partner.example. udp 41 false 512" SERVFAIL qr,rd,ra 41 2.0012s
[INFO] plugin/kubernetes: Warning: watch of *v1.EndpointSlice ended with: an error on the server ("unable to decode an event from the watch stream: http2: client connection lost") has prevented the request from succeeding
[WARNING] plugin/health: Local health request to "http://:8080/health" took more than 1s: 1.2s`;

const ebsCsi = String.raw`
I<klog>       1 controller.go:430] "ControllerPublishVolume: attaching" volumeID="vol-4f1c" nodeID="i-4f1c"
I<klog>       1 controller.go:439] "ControllerPublishVolume: attached" volumeID="vol-4f1c" nodeID="i-4f1c" devicePath="/dev/xvdaa"
E<klog>       1 driver.go:108] "GRPC error" err="rpc error: code = Aborted desc = An operation with the given volume vol-4f1c is already in progress"
E<klog>       1 driver.go:108] "GRPC error" err="rpc error: code = Internal desc = Could not detach volume \"vol-4f1d\" from node \"i-4f1d\": context canceled"
W<klog>       1 cloud.go:1219] "DetachDisk: called on non-attached volume" volumeID="vol-4f1d"
I<klog>       1 controller.go:481] "ControllerUnpublishVolume: detached" volumeID="vol-4f1d" nodeID="i-4f1d"
W<klog>       1 controller.go:512] "ControllerUnpublishVolume: disk is not attached, treating as success" volumeID="vol-4f1e" nodeID="i-4f1e"
E<klog>       1 driver.go:108] "GRPC error" err="rpc error: code = NotFound desc = Instance \"i-4f1e\" not found"
E<klog>       1 driver.go:108] "GRPC error" err="rpc error: code = Internal desc = Could not create volume \"pvc-4f1c\": could not create volume in EC2: RequestCanceled: request context canceled caused by: context deadline exceeded"
I<klog>       1 request_coalescer.go:101] "coalescer: done" key="vol-4f1c"`;

const attacher = `
I<klog>       1 csi_handler.go:261] "Attaching" VolumeAttachment="csi-4f1c"
I<klog>       1 csi_handler.go:240] "Error processing" VolumeAttachment="csi-4f1c" err="failed to attach: rpc error: code = DeadlineExceeded desc = context deadline exceeded"
I<klog>       1 csi_handler.go:273] "Attached" VolumeAttachment="csi-4f1c"
I<klog>       1 csi_handler.go:740] "Found NodeID in CSINode" csiNode="ip-10-0-1-7"
W<klog>       1 reflector.go:492] k8s.io/client-go/informers/factory.go:160: watch of *v1.VolumeAttachment ended with: an error on the server ("unable to decode an event from the watch stream: http2: client connection lost") has prevented the request from succeeding`;

const clusterAutoscaler = `
I<klog>       1 static_autoscaler.go:290] Starting main loop
I<klog>       1 filter_out_schedulable.go:63] Filtering out schedulables
I<klog>       1 static_autoscaler.go:555] No unschedulable pods
I<klog>       1 eligibility.go:162] Node ip-10-0-1-7.eu-west-1.compute.internal unremovable: cpu requested (81% of allocatable) is above the scale-down utilization threshold
I<klog>       1 cluster.go:155] ip-10-0-1-8.eu-west-1.compute.internal for removal: pod shop/cart-0 is not replicated and cannot be evicted
W<klog>       1 clusterstate.go:453] AcceptableRanges have not been populated yet. Skip checking
W<klog>       1 aws_manager.go:283] Found multiple availability zones for ASG "workers"; using eu-west-1a for topology.kubernetes.io/zone label
E<klog>       1 reflector.go:150] k8s.io/client-go/informers/factory.go:150: Failed to watch *v1beta1.CSIStorageCapacity: the server could not find the requested resource
E<klog>       1 static_autoscaler.go:354] Failed to refresh cloud provider config: RequestError: send request failed caused by: Post "https://autoscaling.eu-west-1.amazonaws.com/": net/http: TLS handshake timeout
I<klog>       1 node_instances_cache.go:156] Start refreshing cloud provider node instances cache
I<klog>       1 static_autoscaler.go:598] Starting scale down
I<klog>       1 leaderelection.go:281] successfully renewed lease kube-system/cluster-autoscaler
I<klog>       1 scale_up.go:146] Pod shop/report-4f1c can't be scheduled on workers, predicate checking error: Insufficient cpu; predicateName=NodeResourcesFit; reasons: Insufficient cpu;
I<klog>       1 orchestrator.go:185] Best option to resize: workers
W<klog>       1 orchestrator.go:582] Node group gpu is not ready for scaleup - backoff with status: {IsBackedOff:true ErrorInfo:{ErrorClass:1 ErrorCode:cloudProviderError ErrorMessage:failed to scale up}}
W<klog>       1 auto_scaling_groups.go:458] Instance group gpu has only 0 instances created while requested count is 1. Creating placeholder instances.
W<klog>       1 actuator.go:412] Failed to drain node ip-10-0-1-8.eu-west-1.compute.internal: Failed to evict pod shop/cart-0 within allowed timeout (last error: Cannot evict pod as it would violate the pod's disruption budget.)
I<klog>       1 static_autoscaler.go:432] 1 unregistered nodes present`;

const loadBalancerController = String.raw`
{"level":"info","ts":"<iso>","logger":"controllers.ingress","msg":"successfully built model","model":"{\"id\":\"shop/web\"}"}
{"level":"info","ts":"<iso>","logger":"controllers.ingress","msg":"successfully deployed model","ingressGroup":"shop/web"}
{"level":"info","ts":"<iso>","msg":"registering targets","arn":"arn:aws:elasticloadbalancing:eu-west-1:1:targetgroup/k8s-shop/4f1c","targets":[{"Id":"10.1.0.9","Port":8080}]}
{"level":"error","ts":"<iso>","msg":"Reconciler error","controller":"targetGroupBinding","controllerGroup":"elbv2.k8s.aws","name":"k8s-shop-web","namespace":"shop","error":"Operation cannot be fulfilled on targetgroupbindings.elbv2.k8s.aws \"k8s-shop-web\": the object has been modified; please apply your changes to the latest version and try again"}
{"level":"info","ts":"<iso>","logger":"controllers.targetGroupBinding","msg":"http: TLS handshake error from 10.0.1.4:41822: EOF"}
{"level":"error","ts":"<iso>","msg":"Reconciler error","controller":"ingress","name":"web","namespace":"shop","error":"operation error Elastic Load Balancing v2: DescribeTags, https response error StatusCode: 400, RequestID: 7d1c, api error Throttling: Rate exceeded"}
{"level":"error","ts":"<iso>","msg":"Reconciler error","controller":"service","name":"old","namespace":"shop","error":"failed to find any eligible subnets: unable to resolve at least one subnet (0 match VPC and tags: [kubernetes.io/role/elb])"}
{"level":"info","ts":"<iso>","logger":"backend-sg-provider","msg":"creating securityGroup","name":"k8s-traffic-4f1c"}
{"level":"error","ts":"<iso>","logger":"controllers.targetGroupBinding","msg":"Requeue due to monitor targetHealth","error":"targets are not ready yet"}
{"level":"info","ts":"<iso>","msg":"deRegistering targets","arn":"arn:aws:elasticloadbalancing:eu-west-1:1:targetgroup/k8s-shop/4f1c","targets":[{"Id":"10.1.0.6","Port":8080}]}`;

const metricsServer = String.raw`
I<klog>       1 serving.go:374] Generated self-signed cert (/scratch/apiserver.crt, /scratch/apiserver.key)
I<klog>       1 secure_serving.go:213] Serving securely on [::]:10251
E<klog>       1 scraper.go:149] "Failed to scrape node" err="Get \"https://10.0.1.44:10250/metrics/resource\": dial tcp 10.0.1.44:10250: connect: connection refused" node="ip-10-0-1-44.eu-west-1.compute.internal"
E<klog>       1 scraper.go:149] "Failed to scrape node" err="Get \"https://10.0.1.45:10250/metrics/resource\": context deadline exceeded" node="ip-10-0-1-45.eu-west-1.compute.internal"
E<klog>       1 scraper.go:149] "Failed to scrape node" err="Get \"https://10.0.1.46:10250/metrics/resource\": remote error: tls: internal error" node="ip-10-0-1-46.eu-west-1.compute.internal"
I<klog>       1 server.go:191] "Failed probe" probe="metric-storage-ready" err="no metrics to serve"
E<klog>       1 scraper.go:149] "Failed to scrape node" err="Get \"https://10.0.1.47:10250/metrics/resource\": dial tcp 10.0.1.47:10250: i/o timeout" node="ip-10-0-1-47.eu-west-1.compute.internal"
I<klog>       1 requestheader_controller.go:169] Starting RequestHeaderAuthRequestController
E<klog>       1 wrap.go:54] timeout or abort while handling: method=GET URI="/apis/metrics.k8s.io/v1beta1/pods" audit-ID="4f1c"`;

const proxy = `
I<klog>       1 proxier.go:799] "SyncProxyRules complete" elapsed="41.2ms"
E<klog>       1 proxier.go:1544] "Failed to delete stale service connections" err="error deleting connection tracking state for UDP service" IP="10.96.0.10"
E<klog>       1 service_health.go:145] "Failed to start healthcheck" err="listen tcp :31412: bind: address already in use" node="ip-10-0-1-7" service="shop/old" port=31412
I<klog>       1 config.go:105] "Calling handler.OnEndpointSlicesSynced()"
W<klog>       1 reflector.go:492] k8s.io/client-go/informers/factory.go:160: watch of *v1.Node ended with: very short watch: Unexpected watch close - watch lasted less than a second and no items received`;

export const cloud: Record<string, Stack> = {
  'EKS system components': {
    namespace: 'kube-system',
    workloads: [
      { name: 'aws-node', kind: 'DaemonSet', logs: awsNode, sidecarLogs: { 'aws-eks-nodeagent': agent } },
      { name: 'coredns', port: 53, logs: dns },
      { name: 'kube-proxy', kind: 'DaemonSet', logs: proxy },
      { name: 'ebs-csi-controller', logs: ebsCsi, sidecarLogs: { 'csi-attacher': attacher } },
      { name: 'cluster-autoscaler', port: 8085, logs: clusterAutoscaler },
      { name: 'aws-load-balancer-controller', port: 9443, logs: loadBalancerController },
      { name: 'metrics-server', port: 10251, logs: metricsServer },
    ],
  },
};
