# Three nodes as a StatefulSet. The image is any Debian image with the package installed:
#
#   FROM debian:12-slim
#   COPY shopnode_*.deb /tmp/
#   RUN apt-get update && apt-get install --yes --no-install-recommends /tmp/shopnode_*.deb && rm /tmp/shopnode_*.deb
#
# The first pod creates the shop and stores the admin API key in /data/admin.key. Each other pod waits for a join token:
#
#   token() { shopctl token create | awk '$1 == "token" { print $2 }'; }
#   kubectl create secret generic shopnode-tokens --from-literal=founded=yes \
#     --from-literal=shopnode-1="$(token)" --from-literal=shopnode-2="$(token)"
#
# From then on, no pod creates a shop again. A pod that has lost its volume waits for a token under its name, and joins
# as a new node. First remove the lost node (`shopctl member remove`), because the new one has the same address. Then
# replace its token (`kubectl create secret … --dry-run=client -o yaml | kubectl apply -f -`): each token is single-use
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
      # Longer than preStop, http.stop_delay_ms (0 here) and http.drain_timeout_ms together.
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
      initContainers:
        - name: enrol
          image: registry.example/shopnode:0.4.0
          command:
            - /bin/sh
            - -euc
            - |
              umask 077
              if [ -e /data/node/FORMAT ]; then exit 0; fi
              if [ "$POD_NAME" = shopnode-0 ] && [ ! -e /tokens/founded ]; then
                shopnode init --data /data/node >/data/admin.key
              else
                # Changes to the Secret appear here within a minute or two. Exit code 3: no node is reachable yet.
                until [ -s "/tokens/$POD_NAME" ]; do sleep 2; done
                until shopnode join shopnode-nodes:7080 --token "$(cat "/tokens/$POD_NAME")" --data /data/node; do
                  [ $? = 3 ] || exit 1
                  sleep 2
                done
              fi
          env: &environment
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: SHOPNODE_HTTP__LISTEN, value: "0.0.0.0:8080" }
            - { name: SHOPNODE_HTTP__PUBLIC_URL, value: "https://shop.example" }
            - { name: SHOPNODE_CLUSTER__LISTEN, value: "0.0.0.0:7080" }
            - { name: SHOPNODE_CLUSTER__ADVERTISE, value: "$(POD_NAME).shopnode-nodes:7080" }
            - { name: SHOPNODE_TELEMETRY__LOG_FORMAT, value: json }
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tokens, mountPath: /tokens, readOnly: true }
      containers:
        - name: shopnode
          image: registry.example/shopnode:0.4.0
          command: [shopnode, run, --data, /data/node]
          env: *environment
          # A stopping node closes its port immediately, so keep it serving until it is removed from the endpoints.
          lifecycle:
            preStop: { exec: { command: [sleep, "5"] } }
          securityContext: *confined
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
            # SQLite sorts large results in temporary files.
            - { name: tmp, mountPath: /var/tmp }
      volumes:
        - name: tmp
          emptyDir: {}
        - name: tokens
          secret: { secretName: shopnode-tokens, optional: true }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
