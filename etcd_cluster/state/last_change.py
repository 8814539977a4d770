"""Suspects the last change if several members crash with it, and advises its revert. Pure."""

from etcd_cluster.advice.actions import UP, ChangeRelease, RevertKeys
from etcd_cluster.advice.fixes import Fix, FixOption, fix_option
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.state.causes import known_cause
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, ObservedHost

WITHOUT_QUORUM = "That run needs no quorum, and keeps the data."


def crashes_without_cause(host: ObservedHost, observation: Observation) -> bool:
    """Return whether etcd has crashed, and nothing on its host explains that."""
    has_crashed = host.unit.has_failed or (host.unit.restarts > 0 and not host.unit.is_running)
    return has_crashed and host.data and known_cause(host, observation) is None


def is_crash_reverted(observation: Observation, desired: Desired) -> bool:
    """Return whether several members crash, and all of them have had the desired files before.

    A change that was rolled back, or that is paused, has reached only a minority.
    """
    hosts = [host for host in observation.hosts if crashes_without_cause(host, observation)]
    return len(hosts) > 1 and all(
        host.name in desired.names and host.is_revert(desired.target(host.name).file_set)
        for host in hosts
    )


def revert_fix(name: str, observation: Observation, desired: Desired) -> Fix:
    """Return the fix that takes back the last change, or () unless it is a likely cause.

    It is if this member and another one, or the only member, crash with the configured files, and
    their hosts had another release or other settings before.
    """
    suspects = {
        host.name
        for host in observation.hosts
        if host.name in desired.names and host.current == desired.target(host.name).file_set.id
        if host.earlier and not host.has_begun_restore and crashes_without_cause(host, observation)
    }
    if name not in suspects or len(suspects) < min(2, len(desired.members)):
        return ()
    host = observation[name]
    options = [_release_option(one, host) for one, _ in host.earlier if one != host.release][:1]
    if any(settings != host.settings for _, settings in host.earlier):
        when = "a change of the settings is the cause"
        revert = fix_option(RevertKeys(keys=(("settings",),)), UP, when=when, note=WITHOUT_QUORUM)
        is_latest = host.earlier[0][0] == host.release
        options.insert(0 if is_latest else 1, revert)
    return tuple(options)


def _release_option(previous: str, host: ObservedHost) -> FixOption:
    minor = minor_version(str(host.release))
    when = f"the change from etcd {previous.partition('-')[0]} is the cause"
    if minor_version(previous) == minor:
        return fix_option(RevertKeys(keys=(("release",),)), UP, when=when, note=WITHOUT_QUORUM)
    note = f"Any release of {minor} can read the data, but no earlier one. {WITHOUT_QUORUM}"
    return fix_option(ChangeRelease(minor=minor), UP, when=when, note=note)
