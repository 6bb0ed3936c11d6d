# Three nodes as a StatefulSet, behind an ingress that terminates TLS. See docs/container.md. Set the variables under
# `env`, and the image: the copy of this file in a release names that release's image.
#
# The pod that the Secret names as `first` creates the shop:
#
#   kubectl create secret generic shopnode-tokens --from-literal=first=shopnode-0
#   kubectl apply -f kubernetes.yaml
#   kubectl wait --for=condition=Ready pod/shopnode-0 --timeout=5m
#   kubectl exec shopnode-0 -- cat /data/welcome.txt
#
# Each other pod waits for a join token under its name. This also removes `first`, so that no pod creates a shop again:
#
#   token() { kubectl exec shopnode-0 -- shopctl token create | awk '$1 == "token" { print $2 }'; }
#   kubectl create secret generic shopnode-tokens --from-file=shopnode-1=<(token) --from-file=shopnode-2=<(token) \
#     --dry-run=client -o yaml | kubectl replace -f -
#
# A pod that has lost its volume waits for a token too, and joins as a new node. First remove the lost node
# (`shopctl member remove`), because the new one has the same address. Then replace its token: each token is single-use
# and valid for an hour. A pod with an intact volume needs no token and continues as the same node.
#
# `kubectl rollout restart statefulset/shopnode` restarts the last pod first, and continues once it has been ready for
# minReadySeconds. The shop stays online: a stopping node hands over leadership and finishes its requests, and a
# restarted node is ready once it has caught up. To scale up, raise `replicas` and give each new pod a token. To scale
# down, run `shopctl node drain` and `shopctl member remove` for the last nodes, then lower `replicas` and delete their
# volumes.
apiVersion: v1
kind: Service
metadata:
  name: shopnode
  labels: { app.kubernetes.io/name: shopnode }
spec:
  selector: { app.kubernetes.io/name: shopnode }
  ports:
    - { name: http, port: 80, targetPort: http }
---
# DNS names for the pods. They must resolve before the pods are ready, because readiness requires a quorum.
apiVersion: v1
kind: Service
metadata:
  name: shopnode-nodes
  labels: { app.kubernetes.io/name: shopnode }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: shopnode }
  ports:
    - { name: cluster, port: 7080, protocol: UDP }
---
# Evict one pod at a time: two of three nodes are a quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shopnode
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: shopnode }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shopnode
  labels: { app.kubernetes.io/name: shopnode }
spec:
  serviceName: shopnode-nodes
  replicas: 3
  # Start all pods in parallel: after a power failure, the first pod is not ready until a second one runs. Updates still
  # go one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: shopnode }
  template:
    metadata:
      labels: { app.kubernetes.io/name: shopnode }
    spec:
      automountServiceAccountToken: false
      # Longer than http.stop_delay_ms and http.drain_timeout_ms together.
      terminationGracePeriodSeconds: 70
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # Spread the nodes across machines that fail independently.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app.kubernetes.io/name: shopnode }
      containers:
        - name: shopnode
          image: registry.example/shopnode:0.6.0
          env:
            - { name: SHOPNODE_OWNER, value: ada@example.com }
            - { name: SHOPNODE_COUNTRY, value: US }
            - { name: SHOPNODE_HTTP__PUBLIC_URL, value: "https://shop.example" }
            # The addresses of the ingress. Otherwise, all clients share one rate limit.
            - { name: SHOPNODE_HTTP__TRUSTED_PROXIES, value: "" }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: SHOPNODE_FIRST_NODE
              valueFrom: { secretKeyRef: { name: shopnode-tokens, key: first, optional: true } }
            - { name: SHOPNODE_JOIN, value: "shopnode-nodes:7080" }
            # Changes to the Secret appear here within a minute or two.
            - { name: SHOPNODE_JOIN_TOKEN_FILE, value: "/tokens/$(POD_NAME)" }
            - { name: SHOPNODE_CLUSTER__LISTEN, value: "0.0.0.0:7080" }
            - { name: SHOPNODE_CLUSTER__ADVERTISE, value: "$(POD_NAME).shopnode-nodes:7080" }
            # A stopping node keeps serving until it is removed from the endpoints.
            - { name: SHOPNODE_HTTP__STOP_DELAY_MS, value: "5000" }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: cluster, containerPort: 7080, protocol: UDP }
          # Replaying the log after a crash takes time, and the node responds only afterwards.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            failureThreshold: 450
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 2
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 2Gi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tokens, mountPath: /tokens, readOnly: true }
      volumes:
        - name: tokens
          # Mode 0440: the node rejects a secret that all users can read.
          secret: { secretName: shopnode-tokens, optional: true, defaultMode: 288 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
