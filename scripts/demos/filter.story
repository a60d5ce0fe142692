# A filtered version replicates like any photo, and anybody can check it.

alice > /createAlbum tea
alice > /addImage canyon-wren.webp
alice > /addUser bob
alice > /addUser carol
bob > /enterAlbum tea
carol > /enterAlbum tea

# The original stays as it is. The version is a new entry, which names its source and its recipe.
bob > /filter canyon-wren.webp sepia
made canyon-wren.sepia.jpg ... look:sepia
carol sees: bob added canyon-wren.sepia.jpg
alice > /why canyon-wren.sepia.jpg
canyon-wren.sepia.jpg is in tea

# Carol need not believe Bob. She runs the recipe herself, and compares the pixels.
carol > /verify canyon-wren.sepia.jpg
verified
