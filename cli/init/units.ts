/** The systemd units of a machine. */

const COMMON = `User=samsa
Group=samsa
Restart=always
RestartSec=2
LimitNOFILE=131072
NoNewPrivileges=yes
PrivateTmp=yes
ProtectSystem=full

[Install]
WantedBy=multi-user.target
`

/** @param hasServer false if the node uses the site's own NATS servers */
export const nodeUnit = (hasServer: boolean): string => `[Unit]
Description=Samsa, a Kafka broker and controller
Wants=network-online.target${hasServer ? ' samsa-nats.service' : ''}
# At a shutdown, the node stops first, and hands over its partitions through NATS.
After=network-online.target${hasServer ? ' samsa-nats.service' : ''}
# Name any further log directory here, and in ExecStartPre.
RequiresMountsFor=/var/lib/samsa
StartLimitIntervalSec=0

[Service]
# Root may have formatted, restored or recovered the folder.
ExecStartPre=-+/bin/chown -R --from=root samsa:samsa /var/lib/samsa/
ExecStart=/usr/bin/env samsa node /etc/samsa/node.properties
# The node starts faster with its compiled code.
CacheDirectory=samsa
Environment=SAMSA_CACHE_DIR=/var/cache/samsa
KillMode=mixed
TimeoutStartSec=infinity
TimeoutStopSec=180
${COMMON}`

export const NATS_UNIT = `[Unit]
Description=The NATS server of Samsa
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Environment=GOGC=400
ExecStart=/usr/bin/env nats-server -c /etc/samsa/nats.conf
ExecReload=/bin/sh -c "kill -HUP $MAINPID"
# In lame duck mode, the nodes move to other servers before this one ends.
KillSignal=SIGUSR2
TimeoutStopSec=150
${COMMON}`
