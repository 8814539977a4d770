"""Random faults, killed runs and configuration changes in clusters of up to seven members."""

from hypothesis import HealthCheck, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, precondition, rule

from tests.model import disturbances as may
from tests.model.cluster import Cluster
from tests.model.endings import healed
from tests.model.search import Search

NUMBERS = st.integers(0, 1_000)
SEARCH = Search()
FILE_SETS = ("plain", "faster", "renewed", "refused", "old", "older", "new")


class Disturbed(RuleBasedStateMachine):
    """Goes from state to state. The search checks every state while it plans."""

    one: Cluster

    @initialize(size=st.integers(1, 7), release=st.sampled_from(["plain", "old"]))
    def begin(self, size: int, release: str) -> None:
        self.one = may.bare(size, release)

    def _some(self, states: list[Cluster], number: int) -> None:
        """Continues with one of these states, if there is any."""
        if states:
            self.one = states[number % len(states)]

    @rule(steps=st.integers(1, 40))
    def the_plan_is_followed(self, steps: int) -> None:
        for _ in range(steps):
            self.one = SEARCH.after(self.one).done or self.one

    @rule(number=NUMBERS)
    def the_run_is_killed_in_its_next_step(self, number: int) -> None:
        self._some(list(SEARCH.after(self.one).cut), number)

    @rule(number=NUMBERS, which=NUMBERS)
    def a_member_leaves_until_the_run_ends_or_is_killed(self, number: int, which: int) -> None:
        members = self.one.target.members
        self._some(list(SEARCH.left(self.one, members[which % len(members)]).all), number)

    @rule(number=NUMBERS)
    def a_host_is_switched_on_or_off(self, number: int) -> None:
        self._some(list(may.powered(self.one)), number)

    @rule(number=NUMBERS)
    def an_etcd_is_stopped(self, number: int) -> None:
        self._some(list(may.stopped(self.one)), number)

    @rule(number=NUMBERS)
    def data_are_lost(self, number: int) -> None:
        self._some(list(may.emptied(self.one)), number)

    @rule(number=NUMBERS)
    def another_member_leads(self, number: int) -> None:
        self._some(list(may.led(self.one)), number)

    @rule(number=NUMBERS)
    def a_member_falls_behind(self, number: int) -> None:
        self._some(list(may.slowed(self.one)), number)

    @precondition(lambda self: self.one.quorum)
    @rule()
    def the_database_is_full(self) -> None:
        self._some(list(may.alarmed(self.one)), 0)

    @rule(file_set=st.sampled_from(FILE_SETS))
    def another_file_set_is_configured(self, file_set: str) -> None:
        self._some(list(may.asked(self.one, file_set)), 0)

    @rule()
    def release_downgrade_is_set_or_removed(self) -> None:
        self._some(list(may.lowered(self.one)), 0)

    @rule()
    def pause_after_is_set_or_removed(self) -> None:
        self._some(list(may.paused(self.one)), 0)

    @rule(number=NUMBERS)
    def the_members_are_edited(self, number: int) -> None:
        self._some(list(may.edited(self.one)), number)

    @rule()
    def the_stack_remembers_its_cluster(self) -> None:
        self._some(list(may.remembered(self.one)), 0)

    @rule()
    def all_faults_end(self) -> None:
        self.one = healed(self.one)
        SEARCH.ends_well(self.one)

    def teardown(self) -> None:
        SEARCH.ends_well(healed(self.one))


TestRandomFaults = Disturbed.TestCase
TestRandomFaults.settings = settings(
    max_examples=60,
    stateful_step_count=40,
    deadline=None,
    derandomize=True,  # the same examples in every run: a failure comes from a change of the code
    suppress_health_check=list(HealthCheck),
)
