# Alarms for a Synod cluster, with their meaning and what to do. docs/observability.md has the same list.
# The name of the scrape job must be synod, or begin with synod: see scrape.yaml.
groups:
  - name: synod
    rules:
      - alert: SynodNoLeader
        expr: max by (job) (synod_known_leader or synod_ready) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No node leads, so nothing can be written.
          action: >-
            Start a majority, and check that they reach each other's listen port. /readyz says what each needs.

      - alert: SynodNodeDown
        # A node that reports through OpenTelemetry has no `up`. It counts as down if it has reported within the last hour and no
        # longer does.
        expr: >-
          up{job=~"synod.*"} == 0 or
          last_over_time(synod_info[1h]) unless on (cluster, node) synod_info unless on (job, instance) last_over_time(up[1h])
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A node does not answer.
          action: >-
            Read its log and start it again. A peer may start with an empty disk. Any other node may not: replace it with synod
            members replace, or with derecho start it with --joining true. docs/operations.md describes both.

      - alert: SynodRoleDown
        expr: synod_roles_down > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A role of a running node has stopped.
          action: >-
            /readyz of the node gives the reason, usually a full or failing disk. Make room, and the role starts again by itself;
            replace a node whose disk has failed.

      - alert: SynodMachineFailed
        expr: synod_machine_failed > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            The state machine of a node has failed: it does not answer, or cannot save snapshots.
          action: The node's log has the cause. A replica that differs repairs itself, but the cause remains. See docs/machines.md.

      - alert: SynodNodesDiffer
        expr: synod_different_nodes > 0
        labels: { severity: critical }
        annotations:
          summary: Nodes have applied different commands, so their states differ permanently.
          action: >-
            The nodes' logs name the nodes that differ. Check that all members run, and restart the stopped nodes: the ones that
            agree with a majority continue. Replace each of the others with synod members replace.

      - alert: SynodDiskStalls
        # A node that installs a large snapshot does not respond for some seconds.
        expr: max by (job, instance) (synod_sync_running_seconds) > 5 or synod_report_age_seconds > 60
        labels: { severity: critical }
        annotations:
          summary: The disk of a node has not responded for 5 seconds, or the node itself for a minute.
          action: >-
            Check the disk for errors and other load (dmesg, iostat). If it persists, stop the node.

      - alert: SynodDiskFull
        expr: increase(synod_snapshots_without_room_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: A disk has no room for a snapshot, so the log of the node grows.
          action: Make room or enlarge the volume. The next snapshot shortens the log.

      - alert: SynodStoreFull
        expr: max by (job) (synod_store_full) > 0
        labels: { severity: critical }
        annotations:
          summary: The store has refused a write because of its quota, and still has no room for it.
          action: Delete keys or data of machines, or raise quotaBytes on each node and restart them one by one.

      - alert: SynodMigrationFailed
        expr: synod_machine_migration_failed == 1
        labels: { severity: critical }
        annotations:
          summary: The migrate or initial of a machine has failed on a node, so its new version cannot run.
          action: >-
            The data are unchanged; synod doctor and the node's log have the error. Stop the rollout, and deploy corrected code or
            the version before.

      - alert: SynodCallStuck
        expr: synod_executor_running_seconds >= 5
        labels: { severity: critical }
        annotations:
          summary: One call of a machine has run for 5 seconds, and all other calls and jobs wait.
          action: >-
            It is aborted at callLimitMs, and the node's log then names it. Correct its code, or split its work. A large migration
            may just need the time.

      - alert: SynodStoreNearlyFull
        expr: max by (job) (synod_store_bytes / synod_store_quota_bytes) >= 0.8
        labels: { severity: warning }
        annotations:
          summary: The store and machines have 80 % of the quota.
          action: Delete keys or data of machines, or raise quotaBytes on each node and restart them one by one.

      - alert: SynodMachinesNearlyFull
        expr: max by (job) (synod_machine_bytes / synod_machine_limit_bytes) >= 0.8
        labels: { severity: warning }
        annotations:
          summary: Machines have 80 % of what the executor's heap allows. At 100 %, commands that add data are refused.
          action: Remove data of machines, or give each node more memory or a higher --max-old-space-size, and restart them one by one.

      - alert: SynodRowsNearlyFull
        expr: max by (job) (synod_row_bytes / synod_row_limit_bytes) >= 0.8
        labels: { severity: warning }
        annotations:
          summary: Tables, jobs and runs have 80 % of their limit. At 100 %, new ones are refused.
          action: Delete rows or jobs, or lower keepMs. Or enlarge the disks or rowLimitBytes, and restart the nodes one by one.

      - alert: SynodCallAborted
        # A series begins when a node takes the lead, and increase misses what it had at its first scrape.
        expr: >-
          increase(synod_machine_aborted_calls_total[15m]) > 0 or
          (synod_machine_aborted_calls_total > 0 unless synod_machine_aborted_calls_total offset 15m)
        labels: { severity: warning }
        annotations:
          summary: A call of a machine was aborted in the last 15 minutes, for its time, memory or stack.
          action: >-
            The leader's log or the caller's CallAborted names the call. Correct its code, or split its work.

      - alert: SynodJobWaits
        # Here and below, last_over_time bridges a change of leader, during which no node has the series.
        expr: max by (job, queue) (last_over_time(synod_queue_oldest_waiting_seconds[2m])) >= 600
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: A job or run has waited 10 minutes for a worker.
          action: >-
            Start more workers. A queue synod/workflows/NAME needs an instance with that workflow.

      - alert: SynodDeadLetters
        expr: max by (job, queue) (last_over_time(synod_queue_dead_letters[2m])) > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: A queue has dead letters, or a timer of a machine has failed.
          action: >-
            Read their errors, correct the cause, and retry or remove them. A queue synod/timers/NAME has the failed timers of
            that machine.

      - alert: SynodRunsPaused
        # A rolling deploy pauses runs for a moment.
        expr: max by (job, workflow) (last_over_time(synod_workflow_runs{state="paused"}[2m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Runs of a workflow have been paused for 10 minutes.
          action: >-
            Read the error of a run. Remove its cause, mostly by a deploy, and it continues by itself; or cancel it with
            --force.

      - alert: SynodRunsFailed
        expr: max by (job, workflow) (last_over_time(synod_workflow_runs{state="failed"}[2m])) > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: A workflow has failed runs.
          action: >-
            Read their errors, correct the cause, and retry or remove them with synod runs.

      - alert: SynodHeapNearlyFull
        # The minimum leaves out most garbage.
        expr: min_over_time(synod_thread_heap_bytes[5m]) / synod_thread_heap_limit_bytes >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A thread keeps 80 % of its heap. At 100 %, it ends, or a machine's call is aborted.
          action: >-
            Give the node more memory or a higher --max-old-space-size, and restart it. If the heap grows while the data do not,
            look for a leak in the code of machines.

      - alert: SynodStorageDamaged
        expr: sum by (job, instance) (synod_storage_damages_total) > 0
        labels: { severity: warning }
        annotations:
          summary: A part of a node's log or snapshot is damaged on disk.
          action: >-
            The node gets the data from the others; its log names the place. Check the disk for
            errors (dmesg, smartctl), and replace the node if this happens again. A restart ends the alarm.

      - alert: SynodCertificateEnds
        expr: synod_certificate_end_timestamp_seconds - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate of a node ends within 30 days. Then nobody accepts the node.
          action: >-
            Renew it with synod certificate renew and copy it to the node, which uses it without a restart. A peer makes a new
            one by itself, unless you have given it one.

      - alert: SynodAuthorityEnds
        expr: min by (job) (synod_authority_end_timestamp_seconds) - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: The authority of the cluster ends within 30 days. Then no certificate is accepted.
          action: Change to a new authority, as docs/certificates.md describes.

      - alert: SynodNodeNotReady
        expr: synod_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A node runs but cannot serve clients.
          action: /readyz of the node gives the reason.

      - alert: SynodNodeApart
        # With derecho an isolated node has to leave the view, and is no longer a member. So the running nodes are counted instead.
        expr: >-
          synod_connected_nodes < synod_members - 1 or
          synod_connected_nodes < on (job) group_left () (count by (job) (synod_info{protocol="derecho"}) - 1)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A node cannot reach all other nodes.
          action: The node's log names the nodes and the reason. Check the firewalls, host names and addresses between them.

      - alert: SynodBehind
        expr: synod_lag_slots > 1024
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A node applies chosen commands too slowly.
          action: >-
            After a long absence, wait until it has caught up. If it never does, its disk, processor or network is too slow.

      - alert: SynodElections
        # A restart of three nodes in turn changes the leader up to three times, and `increase` extrapolates.
        expr: increase(synod_leaderships_total[15m]) > 5
        labels: { severity: warning }
        annotations:
          summary: The leader changes repeatedly, and writes wait each time.
          action: >-
            Look for delays above electionTimeoutMs: slow disks, busy processors, lost packets.

      - alert: SynodViewChanges
        expr: changes(synod_view[15m]) > 10
        labels: { severity: warning }
        annotations:
          summary: Members of derecho leave the view and return repeatedly, and writes wait each time.
          action: >-
            The logs and /readyz of the nodes name the member. Look for delays above 500 ms: a slow disk, a
            busy processor, lost packets.

      - alert: SynodClocksApart
        expr: synod_clocks_apart > 0
        labels: { severity: warning }
        annotations:
          summary: A clock runs faster than leases allow, or jumped, or the leader's clock stopped.
          action: >-
            The leader's log names the nodes. Look for virtual machines that are paused or moved while they run. Reads stay correct, because the leader stops relying on these clocks.

      - alert: SynodSlowDisk
        expr: >-
          (histogram_quantile(0.99, sum by (job, instance, le)
          (rate(synod_sync_duration_seconds_bucket{role="acceptor"}[5m]))) or
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(synod_sync_duration_seconds_bucket{role="learner"}[5m])))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: One sync in a hundred takes more than 100 ms, and writes wait for it.
          action: Give the data folder a faster disk, or its own. A disk that has become slow may soon fail.

      - alert: SynodLogGrows
        expr: >-
          max by (job, instance) (synod_log_bytes) > 1024 * 1024 * 1024
          unless max by (job, instance) (synod_log_bytes) <= 1.5 * max by (job, instance) (synod_snapshot_bytes)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A log stays above 1 GiB, and above 1.5 times the size of its snapshot.
          action: >-
            Snapshots are missing, on this node or on others that are down. Restart or replace these members, and check that the
            disks have room for a snapshot.

      - alert: SynodBackupBehind
        expr: >-
          max by (job) (synod_backup_behind_seconds) > 5 or max by (job) (synod_backup_failing) > 0 or
          max by (job) (synod_backup_writing) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The continuous backup fails, is more than 5 seconds behind, or no node writes it.
          action: >-
            The leader's log and synod doctor give the reason, usually a full or unreachable target. Check that all nodes have the setting.

      - alert: SynodOverloaded
        expr: sum by (job, instance) (rate(synod_client_refusals_total{reason="overloaded"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Clients send more than the leader can process, and have to wait.
          action: >-
            Let each client send several commands at once, or use several clusters. A slow disk has the same effect.

      - alert: SynodBusy
        expr: rate(synod_thread_busy_seconds_total[5m]) > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A thread of a node uses all of its processor core.
          action: Move reads to other nodes, use a faster processor, or use several clusters.

      - alert: SynodTurnedAway
        # A peer that restarts refuses the others for a moment, so a mismatch counts only if it lasts.
        expr: >-
          sum by (job, instance) (increase(synod_refused_connections_total{reason=~"identity|version|busy"}[10m])) > 0 or
          sum by (job, instance) (increase(synod_refused_connections_total{reason="mismatch"}[2m]) > 0 and
          increase(synod_refused_connections_total{reason="mismatch"}[2m] offset 3m) > 0)
        labels: { severity: warning }
        annotations:
          summary: A node refuses connections from a client or another node.
          action: >-
            The node's log gives the name and the reason: a certificate that has ended or belongs to another cluster, an unknown
            token, a release that is too old, or a node that lost its disk.
