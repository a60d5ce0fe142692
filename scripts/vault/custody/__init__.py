"""The model behind losses.py. It gives random commands to real processes, and judges them by what is on the disks.

  things.py     photos, homes, computers, storage, and what the model remembers of each
  processes.py  runs the program, switches computers on and off, and kills them
  world.py      all things of one seed, and where each photo's bytes are
  ledger.py     reads vaults without the program
  web_space.py  a web server for published links
  rules.py      when a photo may be gone, and when it may be called safe
  listings.py   when an album may stop listing a photo
  leaks.py      who may get a photo
  rescue.py     gets photos back as a person would
  drawing.py    the list of steps, and how a seed chooses among them
  steps/        the steps, each with the promises of its own command
  play.py       one seed from start to end
"""
