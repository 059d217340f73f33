"""Queries a cluster's DNS from one of its machines.

dnspython is imported with the first query: most commands make none.
"""

from __future__ import annotations

from core.machines.ssh.connection import Connection
from core.support.errors import Transient


async def query_dns(connection: Connection, server: str, name: str) -> list[str]:
    """The IPv4 addresses that a DNS server inside the cluster returns for a name.

    The query goes over TCP through the machine's SSH connection, so the machine needs no DNS tools.

    Raises:
        Transient: the server does not answer, or not with a DNS message.
    """
    import dns.exception
    import dns.message
    import dns.rdatatype

    question = dns.message.make_query(name, dns.rdatatype.A)
    wire = question.to_wire()
    try:
        async with connection.tcp(server, 53) as (reader, writer):
            writer.write(len(wire).to_bytes(2, "big") + wire)
            size = int.from_bytes(await reader.readexactly(2), "big")
            answer = dns.message.from_wire(await reader.readexactly(size))
    except (EOFError, dns.exception.DNSException) as error:
        raise Transient(f"DNS at {server} did not answer: {error}", where=connection.name) from error
    return [record.to_text() for rrset in answer.answer for record in rrset if rrset.rdtype == dns.rdatatype.A]
