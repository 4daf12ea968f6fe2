"""Tests the decisions that need no cluster."""

import itertools
import unittest

import accounts
import datanodes
import journal
import slots


class Slots(unittest.TestCase):
    def test_namenodes_get_different_zones(self):
        for zones in set(itertools.permutations("aab")):
            servers = dict(zip("xyz", zones, strict=True))
            namenodes = {servers[address] for address, slot in slots.assign(servers, {}).items() if slot in slots.NAMENODES}
            self.assertEqual(namenodes, {"a", "b"}, zones)

    def test_servers_agree_in_any_order(self):
        servers = {"x": "a", "y": "a", "z": "b"}

        for disks in ({}, {"y": 1}, {"x": 3}, {"x": 2, "z": 3}):
            for order in itertools.permutations(servers):
                taken = dict(disks)
                for address in order:
                    taken[address] = slots.assign(servers, taken)[address]
                self.assertEqual(taken, slots.assign(servers, disks), (disks, order))

    def test_an_address_has_one_name(self):
        known = {1: "x", 2: "y"}

        self.assertEqual(slots.learn(known, "x", 2), {2: "x"})
        self.assertEqual(slots.learn(known, "x", None), {2: "y"})
        self.assertEqual(slots.hosts({2: "y"}), "127.0.2.1 server-1\ny server-2\n127.0.2.3 server-3\n")


class Accounts(unittest.TestCase):
    def test_a_revoked_login_keeps_a_group_without_rights_for_a_while(self):
        both = accounts.decide({}, {"shop": "writer", "report": "reader"}, 1000)

        revoked = accounts.decide(both, {"report": "reader"}, 2000)
        self.assertEqual(revoked, both | {"shop": accounts.Account(both["shop"].id, accounts.NO_GROUP, 2000)})

        self.assertEqual(accounts.decide(revoked, {"report": "reader"}, 2010), revoked)
        self.assertEqual(accounts.decide(revoked, {"report": "reader"}, 3000), {"report": both["report"]})


def datanode(address, used=0, capacity=100, overhead=0, is_silent=False, duty="In Service"):
    return datanodes.DataNode(address, "/rack", is_silent, duty, capacity, used, capacity - overhead - used)


class DataNodes(unittest.TestCase):
    def test_an_expired_node_is_silent_until_its_copies_no_longer_count(self):
        nodes = datanodes.with_expired([datanode("a")], {"a": "/rack", "b": "/rack"})
        self.assertEqual([(d.address, d.is_silent) for d in nodes], [("a", False), ("b", True)])

    def test_room_is_what_blocks_can_use(self):
        nodes = [datanode("a", used=10, capacity=500, overhead=400), datanode("b", is_silent=True), datanode("c", duty="Decommissioned")]
        self.assertEqual(datanodes.room(nodes), 100)

    def test_the_disks_that_stay_must_hold_all_blocks(self):
        light, heavy = ([datanode(address, used) for address in "abcd"] for used in (60, 61))

        self.assertEqual(datanodes.fewest(light), 3)
        self.assertEqual(datanodes.removal_problem(light, "d"), "")

        self.assertEqual(datanodes.fewest(heavy), 4)
        self.assertIn("over 80% full", datanodes.removal_problem(heavy, "d"))

        self.assertEqual(datanodes.fewest([]), 0)

    def test_three_nodes_must_stay(self):
        nodes = [datanode("a"), datanode("b"), datanode("c", is_silent=True), datanode("d")]
        self.assertIn("fewer than three", datanodes.removal_problem(nodes, "d"))

    def test_one_node_restarts_for_its_larger_disk(self):
        def restarting(*nodes):
            return [d.address for d in nodes if d.capacity == 100 and datanodes.grows_next(list(nodes), d.address, 100)]

        self.assertEqual(restarting(datanode("c"), datanode("a"), datanode("b")), ["a"])
        self.assertEqual(restarting(datanode("c"), datanode("a", capacity=200), datanode("b")), ["b"])
        self.assertEqual(restarting(datanode("a"), datanode("b"), datanode("c", is_silent=True)), [])
        self.assertEqual(restarting(datanode("a"), datanode("b")), [])


class Journal(unittest.TestCase):
    def test_only_the_last_segment_can_be_open(self):
        sound = ["VERSION", "edits_001-115", "edits_116-223", "edits_inprogress_224", "edits_inprogress_500.empty"]

        self.assertEqual(journal.abandoned(sound), [])
        self.assertEqual(journal.abandoned([*sound, "edits_inprogress_116"]), ["edits_inprogress_116"])
        self.assertEqual(journal.abandoned([*sound, "edits_inprogress_300"]), ["edits_inprogress_224"])
        self.assertEqual(journal.abandoned([*sound, "edits_224-299"]), ["edits_inprogress_224"])


unittest.main()
