"""talk.py CLIENTS COMMAND...: clients talk at port 1300 while the command restarts the server.

It fails if a connection is refused, or if a client misses an acknowledged message (X-8).
"""

import asyncio
import sys


class Client:
    def __init__(self):
        self.seen, self.acked = set(), set()
        self.complete = 0  # it has all messages up to this ID
        self.connections = 0

    async def line(self):
        words = (await self.reader.readuntil()).decode().split()
        if words[0].startswith("@"):
            self.seen.add(int(words[0][1:]))
        return words

    async def ask(self, command):
        self.writer.write(f"{command}\n".encode())
        while (words := await self.line())[0].startswith("@") or words[0] == "msg":
            pass
        return words

    async def connect(self):
        self.reader, self.writer = await asyncio.open_connection("127.0.0.1", 1300)
        self.connections += 1
        await self.ask("stamp")
        while count := int((await self.ask(f"history since {self.complete}"))[1]):
            for _ in range(count):
                self.complete = int((await self.line())[0][1:])

    async def talk(self, more):
        while more():
            try:
                self.acked.add(int((await self.ask("msg hello"))[2]))
                await asyncio.sleep(0.1)
            except (EOFError, ConnectionError):
                self.writer.close()
                self.complete = max(self.seen)
                await self.connect()


async def main(number, *command):
    clients = [Client() for _ in range(int(number))]
    await asyncio.gather(*(c.connect() for c in clients))
    restart = await asyncio.create_subprocess_exec("sh", "-c", 'sleep 2; "$@" && sleep 2', "sh", *command)
    await asyncio.gather(*(c.talk(lambda: restart.returncode is None) for c in clients))
    await asyncio.gather(*(c.ask("help") for c in clients))  # all messages arrive before this answer
    acked = set().union(*(c.acked for c in clients))
    lost = sum(len(acked - c.seen - c.acked) for c in clients)
    resumed = sum(c.connections > 1 for c in clients)
    print(f"{resumed} clients resumed, {len(acked)} messages acknowledged, {lost} deliveries lost")
    return restart.returncode or lost > 0 or resumed < len(clients)


sys.exit(asyncio.run(asyncio.wait_for(main(*sys.argv[1:]), 300)))
