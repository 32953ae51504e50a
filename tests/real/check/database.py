"""Empties or prints the database of billing.py: database.py reset|print FILE"""
import sqlite3
import sys

connection = sqlite3.connect(sys.argv[2])
if sys.argv[1] == "reset":
    connection.executescript("DROP TABLE IF EXISTS invoices; CREATE TABLE invoices (order_id, customer, cents)")
else:
    for row in connection.execute("SELECT * FROM invoices ORDER BY order_id"):
        print(*row)
