# Three nodes, each broker and controller, for Kubernetes 1.28 or later.
# docs/operate/kubernetes.md has the steps, and says what has never run.
#
# Applications use samsa:9092. No listener has TLS or authentication, so every pod that reaches one controls the cluster.
apiVersion: v1
kind: Service
metadata: { name: samsa }
spec:
  clusterIP: None
  # The nodes must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: { app: samsa }
  ports:
    - { name: kafka, port: 9092 }
    - { name: console, port: 9404 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: samsa }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: samsa } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: samsa }
spec:
  serviceName: samsa
  replicas: 3
  # One node alone never becomes ready, because it has no majority.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: samsa } }
  template:
    metadata: { labels: { app: samsa } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: { runAsNonRoot: true, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: samsa } }
      containers:
        - name: samsa
          image: samsa
          imagePullPolicy: IfNotPresent
          securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false }
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: KAFKA_NODE_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - { name: DOMAIN, value: samsa.$(NAMESPACE).svc }
            - { name: KAFKA_PROCESS_ROLES, value: 'broker,controller' }
            # Replace one volume at a time. Its node needs both other pods until it has caught up.
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: 0@samsa-0.$(DOMAIN):9093,1@samsa-1.$(DOMAIN):9093,2@samsa-2.$(DOMAIN):9093
            - { name: KAFKA_LISTENERS, value: 'PLAINTEXT://:9092,CONTROLLER://:9093' }
            - name: KAFKA_ADVERTISED_LISTENERS
              value: PLAINTEXT://samsa-$(KAFKA_NODE_ID).$(DOMAIN):9092,CONTROLLER://samsa-$(KAFKA_NODE_ID).$(DOMAIN):9093
            - { name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER }
            - { name: KAFKA_DEFAULT_REPLICATION_FACTOR, value: '3' }
            - { name: KAFKA_MIN_INSYNC_REPLICAS, value: '2' }
            # The root of a volume may have lost+found.
            - { name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/logs }
            - { name: KAFKA_CONSOLE_LISTENERS, value: 'http://:9404' }
            # The console rejects host names that it does not know, also those of the Service.
            - { name: KAFKA_CONSOLE_ALLOWED_HOSTS, value: 'samsa,samsa.$(NAMESPACE),$(DOMAIN),$(DOMAIN).cluster.local' }
            - name: KAFKA_CONSOLE_PASSWORD
              valueFrom: { secretKeyRef: { name: samsa, key: console-password } }
            # With your NATS servers in KAFKA_NATS_SERVERS, the nodes use those instead of TCP.
            # Clusters that share these servers each need their own CLUSTER_ID from their first start.
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: console, containerPort: 9404 }
          # After a crash, a node first checks its logs.
          startupProbe: { httpGet: { path: /health, port: 9404 }, periodSeconds: 5, failureThreshold: 360 }
          livenessProbe: { httpGet: { path: /health, port: 9404 }, timeoutSeconds: 5, failureThreshold: 6 }
          # A broker gets about a minute to catch up before the next pod is updated or evicted. Evictions
          # ignore minReadySeconds, and with Parallel so do the updates of many Kubernetes releases.
          readinessProbe:
            { httpGet: { path: /ready, port: 9404 }, timeoutSeconds: 5, periodSeconds: 5, successThreshold: 12 }
          resources: { requests: { cpu: 500m, memory: 512Mi } }
          volumeMounts: [{ name: data, mountPath: /var/lib/kafka/data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
