# One ingress controller for all installations. As in Traefik's chart, it has metrics and no access log.
apiVersion: v1
kind: Namespace
metadata: { name: traefik }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: traefik, namespace: traefik }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: traefik }
rules:
  - { apiGroups: [""], resources: [configmaps, namespaces, nodes, secrets, services], verbs: [get, list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
  - { apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: [get, list, watch] }
  - { apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: traefik }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik }
subjects: [{ kind: ServiceAccount, name: traefik, namespace: traefik }]
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: { name: traefik }
spec: { controller: traefik.io/ingress-controller }
---
apiVersion: v1
kind: Service
metadata: { name: traefik, namespace: traefik }
spec:
  clusterIP: 10.96.0.80
  selector: { app.kubernetes.io/name: traefik }
  ports:
    - { name: web, port: 80, targetPort: web }
    - { name: metrics, port: 9100, targetPort: metrics }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: traefik, namespace: traefik, labels: { app.kubernetes.io/name: traefik } }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: traefik } }
  template:
    metadata: { labels: { app.kubernetes.io/name: traefik } }
    spec:
      serviceAccountName: traefik
      containers:
        - name: traefik
          image: traefik:3.7.1
          args:
            - --entryPoints.web.address=:8000
            - --entryPoints.traefik.address=:8080
            - --entryPoints.metrics.address=:9100
            - --ping=true
            - --global.checkNewVersion=false
            - --log.level=INFO
            - --metrics.prometheus.entryPoint=metrics
            - --metrics.prometheus.addRoutersLabels=true
            - --providers.kubernetesIngress.allowEmptyServices=true
            - --providers.kubernetesIngress.ingressEndpoint.ip=10.96.0.80
            # Pods here stop within a second. With the default of two seconds, every rollout would fail requests.
            - --providers.providersThrottleDuration=100ms
          ports:
            - { name: web, containerPort: 8000 }
            - { name: traefik, containerPort: 8080 }
            - { name: metrics, containerPort: 9100 }
          readinessProbe: { httpGet: { path: /ping, port: traefik }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 100m, memory: 64Mi } }
