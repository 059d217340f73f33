"""Every fault that a provisioner must survive, and where this one is shown to: a table of data.

Tests are named `folder/file.py::test` below `tests/`. `why` is there where no test can, or where a test needs a word.
"""

from __future__ import annotations

from dataclasses import dataclass

MEMBERS, MACHINES, RUNS = (f"simulator/faults/test_{part}.py::test_" for part in ("members", "machines", "runs"))
WHOLE, ETCD = "simulator/deployments/test_faults.py::test_", "simulator/deployments/test_etcd.py::test_"
KILLED = "simulator/crash/test_killed.py::test_"
UPKEEP, SYSTEM = "simulator/upkeep/test_rolling.py::test_", "kubernetes/test_operating_system.py::test_"
ENGINE, UNIT, AGENT = "unit/engine/test_", "unit/machines/test_", "unit/agent/test_"
CLUSTER, SPEC = "unit/cluster/test_", "unit/cluster/spec/test_"
ARRIVAL = "unit/providers/test_provisioning.py::test_"
UNSTEADY, REFUSED, BEHIND = (
    f"openstack/test_{part}.py::test_" for part in ("unsteady_api", "refusals", "outside_changes")
)


@dataclass(frozen=True, slots=True)
class Row:
    """A fault with what must happen, the tests that show it, and what is to be said beside."""

    fault: str
    expected: str
    tests: tuple[str, ...] = ()
    why: str = ""


ROWS: tuple[Row, ...] = (
    Row(
        "SSH drops mid-command",
        "told and tried again with back-off, after a new probe; other machines are unaffected",
        (
            MACHINES + "connections_that_drop_all_the_time_only_cost_time",
            WHOLE + "a_connection_that_drops_during_a_command_is_reopened",
            ENGINE + "retries.py::test_a_step_that_succeeded_despite_an_error_is_not_applied_again",
        ),
    ),
    Row(
        "SSH never comes up",
        "a deadline; the machine's console is shown; the machine stays",
        (
            ARRIVAL + "an_unreachable_machine_is_reported_with_its_console",
            UNIT + "connection.py::test_a_wait_timeout_reports_the_last_error",
        ),
    ),
    Row(
        "half-written file",
        "written beside, checked by its sum, renamed; never a part of a unit or key",
        (
            UNIT + "file_operations.py::test_a_truncated_file_is_not_written",
            UNIT + "file_operations.py::test_leftovers_of_a_killed_run_are_removed",
            "unit/store/test_keys.py::test_a_write_that_fails_leaves_the_old_key_and_no_draft",
            KILLED + "a_deployment_that_is_killed_anywhere",
        ),
    ),
    Row(
        "machine in error at creation",
        "its fault is told; made anew as the next generation, a few times",
        (
            WHOLE + "a_machine_in_error_is_recreated_in_the_same_run",
            REFUSED + "a_server_that_fails_to_spawn_is_replaced_and_its_fault_reported",
            REFUSED + "the_run_gives_up_after_three_failed_servers",
        ),
    ),
    Row(
        "machine deleted by someone",
        "noticed; its etcd member is removed before the successor joins",
        (
            WHOLE + "a_vanished_machine_is_recreated",
            "kubernetes/test_killed.py::test_a_lost_machine_is_recreated_and_rejoins",
            "kubernetes/test_killed.py::test_a_control_plane_that_dies_comes_back_with_its_state",
            BEHIND + "a_server_that_was_deleted_comes_back_with_its_addresses",
        ),
    ),
    Row(
        "quota exceeded",
        "refused with the numbers before anything is made; in the middle what exists is kept, and the next run goes on",
        (
            MACHINES + "an_exhausted_quota_is_refused_before_anything_is_created",
            REFUSED + "insufficient_quotas_are_reported_before_anything_is_created",
            REFUSED + "a_quota_exhausted_during_a_run_is_reported_and_the_next_run_continues",
        ),
    ),
    Row(
        "the answer to a creation is lost",
        "found when it is looked for; no twin",
        (
            MACHINES + "a_lost_response_to_a_creation_creates_no_duplicate",
            UNSTEADY + "lost_replies_create_no_duplicates",
        ),
    ),
    Row(
        "the cloud's token ends in a run",
        "renewed silently; told where that is impossible",
        (
            UNSTEADY + "a_token_revoked_during_a_run_is_renewed_silently",
            UNSTEADY + "a_token_that_cannot_be_renewed_is_reported",
        ),
    ),
    Row(
        "429, 503, 500",
        "back-off with a deadline, as long as the cloud asks for",
        (
            UNSTEADY + "bursts_of_429_and_503_are_waited_out",
            UNSTEADY + "an_unavailable_api_is_reported_after_the_timeout",
            "unit/providers/openstack/test_calls.py::test_a_query_is_retried_after_the_clouds_retry_after",
        ),
    ),
    Row(
        "the deploying process is killed",
        "the next run probes what was in flight and converges",
        (
            KILLED + "a_deployment_and_changes_that_are_killed",
            KILLED + "a_deployment_that_is_killed_anywhere",
            KILLED + "a_scaling_that_is_killed_anywhere",
            ENGINE + "killed_run.py::test_the_next_run_reports_interrupted_steps_and_continues",
            "kubernetes/test_killed.py::test_the_next_run_converges_and_the_one_after_plans_nothing",
            "openstack/test_killed.py::test_killed_after_every_single_write",
        ),
    ),
    Row(
        "two runs at once",
        "the second is refused with owner, host, process and age; a dead holder is replaced",
        (
            RUNS + "a_second_run_is_refused_with_the_first_ones_process",
            ENGINE + "lock.py::test_only_one_of_several_processes_gets_the_lock",
            ENGINE + "lock.py::test_a_holder_on_another_host_is_dead_after_missed_heartbeats",
            ENGINE + "run.py::test_a_run_that_lost_its_lock_stops_and_leaves_the_new_holder_alone",
        ),
        "Nobody is asked before the lock of a silent holder on another host is taken. Hosts that share a home are "
        "containers, or one machine whose name changed; a holder that wakes up finds its lock gone, and stops.",
    ),
    Row(
        "journal lost or cut",
        "read up to the cut; rebuilt from what is there; lost authorities are refused",
        (
            RUNS + "a_database_whose_last_writes_were_cut_is_read_up_to_there",
            RUNS + "a_lost_database_is_rebuilt_from_the_machines",
            CLUSTER + "node_certificates.py::test_missing_keys_of_a_running_cluster_are_refused",
        ),
        "Keys are what cannot be rebuilt: the README says what to back up.",
    ),
    Row(
        "etcd learner added, its machine died",
        "the learner leaves, its successor joins; the quorum is untouched",
        (
            MEMBERS + "a_learner_whose_machine_died_leaves_and_its_successor_votes",
            ETCD + "an_unwanted_learner_is_removed",
        ),
    ),
    Row(
        "etcd joined, not promoted",
        "the next run promotes",
        (
            MEMBERS + "a_learner_that_joined_and_was_not_promoted_is_promoted",
            ETCD + "a_learner_whose_join_was_interrupted_is_started_and_promoted",
        ),
    ),
    Row(
        "data of another membership on a joiner",
        "set aside, never removed, and only where it belongs to no member",
        (ETCD + "the_data_of_a_removed_member_is_set_aside",),
    ),
    Row(
        "one of three members is down, another shall go",
        "refused with the arithmetic",
        (
            MEMBERS + "while_one_of_three_is_down_another_is_not_removed",
            SPEC + "membership.py::test_removing_a_healthy_member_while_one_is_down_is_refused",
            SPEC + "membership.py::test_an_allowed_removal_keeps_the_quorum",
        ),
    ),
    Row(
        "quorum lost",
        "said as such; no change of membership is tried",
        (
            MEMBERS + "without_a_quorum_no_member_is_removed",
            ETCD + "without_a_quorum_nothing_is_changed",
        ),
        "Snapshots of etcd are not taken, so there is none to restore from.",
    ),
    Row(
        "the etcd leader shall go",
        "leadership is moved first",
        (ETCD + "a_leader_transfers_its_role_before_it_is_removed",),
    ),
    Row(
        "disk full",
        "refused beforehand; on ENOSPC the step fails with path and usage, and what was there stays; etcd's alarm is "
        "shown with its remedy",
        (
            WHOLE + "the_plan_reports_a_full_disk",
            WHOLE + "a_disk_that_fills_up_is_reported_by_the_failed_step",
            UNIT + "file_operations.py::test_a_real_full_disk_is_reported_and_keeps_the_old_file",
            "simulator/machines/test_desired_state.py::test_apt_reports_a_full_disk",
            "unit/operations/test_views.py::test_alarms_are_reported_by_name",
            "tui/actions/test_daemon_status.py::test_an_alarm_is_shown_with_its_remedy",
        ),
    ),
    Row(
        "the API is away while a node leaves",
        "waited for within a deadline; never forced silently",
        (
            MACHINES + "an_api_that_is_away_for_a_while_is_waited_for_before_a_node_leaves",
            "unit/kube/client/test_api.py::test_an_unreachable_server_is_reported_without_secrets",
        ),
    ),
    Row(
        "a PodDisruptionBudget blocks a drain",
        "pod and budget are named at the deadline; only an explicit force deletes",
        (
            "unit/kube/test_drain.py::test_a_blocked_drain_names_pod_and_budget",
            "unit/kube/test_drain.py::test_force_deletes_pods_after_the_deadline",
            "simulator/live/test_operations.py::test_the_reason_of_a_refused_drain_is_in_the_journal",
        ),
    ),
    Row(
        "clock skew",
        "refused with the difference; certificates begin before now",
        (
            WHOLE + "the_plan_reports_clock_skew",
            ARRIVAL + "a_machine_that_cannot_be_used_is_refused",
            SPEC + "pki.py::test_certificates_are_backdated_for_slow_clocks",
        ),
        "Machines are compared with the operator's clock, not with their median: it is what dates the certificates, "
        "and there may be one machine only.",
    ),
    Row(
        "wrong or changed host key",
        "a hard stop for that machine; keys are ours, pinned before it exists",
        (
            WHOLE + "a_wrong_host_key_stops_the_run",
            "kubernetes/test_inventory.py::test_a_wrong_host_key_is_a_hard_stop",
            UNIT + "connection.py::test_a_wrong_host_key_is_refused_with_both_fingerprints",
        ),
    ),
    Row(
        "address reused by a new machine",
        "a key belongs to a machine, not to an address; it is dropped only because we deleted the machine",
        (
            MACHINES + "the_next_machine_of_a_name_has_another_host_key",
            UNIT + "connection.py::test_a_machine_with_another_port_gets_a_new_connection",
        ),
    ),
    Row(
        "slow machine",
        "others go on; the console shows what a step usually takes; the step's deadline fails it",
        (
            MACHINES + "a_slow_machine_keeps_its_place_in_the_update_order",
            WHOLE + "a_slow_machine_causes_no_changes_in_the_plan",
            ENGINE + "runner.py::test_a_slow_step_holds_back_only_its_dependants",
            ENGINE + "runner.py::test_a_step_is_failed_at_its_deadline_with_what_it_was_doing",
            "tui/runs/test_runs.py::test_the_details_of_a_step_open_from_its_stage",
        ),
        "No soft deadline marks a step as slow: beside the time that it takes stands the time that it usually took.",
    ),
    Row(
        "checksum mismatch, mirror down",
        "another mirror; nothing unverified is installed; both sums and the URL are told",
        (
            UNIT + "artifacts.py::test_a_wrong_checksum_is_refused_and_both_are_reported",
            UNIT + "artifacts.py::test_the_next_mirror_is_used_after_a_failure",
            UNIT + "apply_state.py::test_an_artifact_that_cannot_be_verified_changes_nothing_on_the_machine",
        ),
    ),
    Row(
        "program of a wrong architecture",
        "refused when the machine is met, and when the artifact is",
        (
            ARRIVAL + "a_machine_that_cannot_be_used_is_refused",
            UNIT + "artifacts.py::test_a_program_for_another_architecture_is_refused",
        ),
    ),
    Row(
        "reboot in the middle",
        "waited for, probed, gone on; units are enabled before they are started",
        (
            MACHINES + "a_machine_that_reboots_in_the_middle_is_waited_for",
            "machines/test_nspawn.py::test_a_machine_that_reboots_itself_comes_back_without_its_cgroups",
            UNIT + "difference.py::test_a_missing_machine_gets_everything_in_the_order_of_application",
        ),
    ),
    Row(
        "machine stays away after its reboot",
        "no other follows, in this run or the next; one that was away before holds up none, unless etcd needs it",
        (
            UPKEEP + "no_machine_follows_one_that_stays_away",
            UPKEEP + "a_machine_that_was_dead_before_holds_up_no_other",
            UPKEEP + "no_voter_goes_that_the_quorum_needs",
        ),
    ),
    Row(
        "killed between reboots",
        "the same command continues; no node stays cordoned, none is rebooted twice",
        (
            UPKEEP + "the_run_after_a_killed_one_reboots_the_rest",
            UPKEEP + "a_killed_upgrade_is_finished_by_the_same_command_or_by_a_deployment",
            SYSTEM + "a_killed_reboot_is_continued_and_only_the_gateway_is_missed",
        ),
    ),
    Row(
        "upgrades cannot be downloaded",
        "told with apt's words, before any node is drained",
        (UPKEEP + "nothing_is_drained_until_everything_is_downloaded",),
    ),
    Row(
        "cloud-init still runs, apt is locked",
        "both are waited for, with a deadline",
        (
            ARRIVAL + "the_first_boot_is_waited_for_and_the_machine_marked",
            "simulator/machines/test_desired_state.py::test_apt_waits_for_its_locks",
            "simulator/machines/test_desired_state.py::test_a_timeout_for_locks_is_a_transient_error",
            SYSTEM + "packages_are_upgraded_under_requests",
        ),
    ),
    Row(
        "certificate ended between runs",
        "found by the probe, issued anew by the same authority",
        (
            MACHINES + "certificates_that_expired_between_runs_are_reissued",
            SPEC + "pki.py::test_an_existing_authority_is_kept",
        ),
    ),
    Row(
        "gateway: the API is away",
        "the last good configuration stays; its age is told",
        (
            WHOLE + "gateways_keep_working_without_the_api",
            AGENT + "watching.py::test_the_last_good_configuration_stays_while_the_api_is_away",
            "simulator/gateway/test_gateway.py::test_published_ports_keep_working_without_the_api",
        ),
    ),
    Row(
        "gateway: HAProxy refuses what was rendered",
        "the old file stays, the Service that caused it is flagged, the others are served",
        (
            AGENT + "watching.py::test_one_service_that_haproxy_refuses_does_not_break_the_others",
            AGENT + "watching.py::test_where_nothing_is_accepted_the_old_file_stays_and_the_status_says_why",
        ),
    ),
    Row(
        "two Services want one port",
        "the older has it, the loser is flagged",
        (
            AGENT + "publications.py::test_the_oldest_service_has_the_port_and_the_loser_names_the_winner",
            "simulator/gateway/test_gateway.py::test_the_older_of_two_services_gets_the_port",
        ),
    ),
    Row(
        "the operator cancels",
        "running steps end or are stopped; the report says what is half done and what was not started",
        (
            RUNS + "a_cancelled_run_says_what_was_not_done_and_the_next_one_goes_on",
            ENGINE + "cancel.py::test_a_step_that_exceeds_the_grace_period_is_stopped_and_reported_as_incomplete",
        ),
    ),
    Row(
        "the terminal is closed",
        "a run of the console goes on in its own process and can be followed from elsewhere",
        (
            RUNS + "a_run_of_the_console_goes_on_without_it_and_is_followed_from_elsewhere",
            ENGINE + "run_socket.py::test_every_follower_gets_previous_and_live_events",
        ),
    ),
    Row(
        "a machine's name or address leads to another one",
        "stopped: a machine is who shows the host key that was made for it",
        (
            WHOLE + "a_wrong_host_key_stops_the_run",
            BEHIND + "two_servers_that_claim_one_machine_stop_everything",
            "openstack/test_lifecycle.py::test_objects_are_tagged_and_servers_have_their_metadata",
        ),
    ),
)
